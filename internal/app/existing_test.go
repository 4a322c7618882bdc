// SPDX-License-Identifier: Apache-2.0

package app

import (
	"testing"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"clusterup.dev/clusterup/test/testservers"
)

// servers are a cluster that is there already and a bucket on an S3 server. Every
// test has its own environment, namespace and prefix on them.
type servers struct {
	s3         *testservers.S3Server
	kubeconfig string
}

// TestExisting proves what clusterup does with a cluster that it did not build, on
// a real API server and a real S3 server.
func TestExisting(t *testing.T) {
	s := servers{s3: testservers.VersionedS3(t), kubeconfig: testservers.Cluster(t)}
	for key, value := range map[string]string{
		"AWS_ACCESS_KEY_ID": s.s3.AccessKey, "AWS_SECRET_ACCESS_KEY": s.s3.SecretKey.RevealString(),
		"AWS_CONFIG_FILE": "/dev/null", "AWS_SHARED_CREDENTIALS_FILE": "/dev/null", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_PROFILE": "", "AWS_SESSION_TOKEN": "", "AWS_CA_BUNDLE": "",
	} {
		t.Setenv(key, value)
	}
	t.Run("unreachable", func(t *testing.T) { unreachable(t, s) }) // it changes variables, so it comes first
	for _, test := range []struct {
		name string
		run  func(t *testing.T, w *world)
	}{
		{"first", firstRun},
		{"secret", secretStays},
		{"certificate", certificateStays},
		{"drift", driftCorrected},
		{"filled", filledByPrograms},
		{"ignoring", ignoredByEnvironment},
		{"adoption", adoptedOnRequest},
		{"recreated", replacedByHand},
		{"earlier", changedByEarlierAddon},
		{"observed", observedKept},
		{"change", change},
		{"version", newVersion},
		{"died", died},
		{"protected", protectedStay},
		{"surprise", surprise},
		{"unready", surpriseBeforeTheFirst},
		{"guarded", guarded},
		{"marked", markedNeedsConsent},
		{"needed", usedNamespaceStays},
		{"inhabited", occupiedNamespaceStays},
		{"derived", derivedDataIsNamed},
		{"broken", brokenBlocksOnlyDependents},
		{"access", accessEndsFirst},
		{"handover", movedSurvives},
		{"partial", partialRun},
		{"never", neverOurs},
		{"tokenless", shownWithoutTokens},
		{"shown", deletesOnlyWhatWasShown},
		{"definitions", sharedDefinitions},
		{"rollback", rollback},
		{"returned", removedAddonReturns},
		{"anew", tokenMadeAnew},
		{"rotated", rotatedStays},
		{"doubt", doubtfulTokens},
		{"away", rollbackWithoutStore},
		{"hookless", rollbackWithoutHooks},
		{"around", aroundATokenAsItWas},
		{"abandon", abandonAttempt},
		{"damaged", damagedRollback},
		{"collect", collect},
		{"compare", compareReleases},
		{"journal", journalOfRuns},
		{"unwritten", journalRefused},
		{"other", otherCluster},
		{"locked", locked},
		{"lost", lost},
		{"lockless", lockDeleted},
		{"destroy", destroy},
		{"teardown", teardown},
		{"early", destroyEarly},
		{"dropped", destroyDropped},
		{"storeless", destroyWithoutStore},
		{"purgeless", purgeWithoutLock},
		{"defined", definedElsewhere},
		{"linted", linted},
		{"shared", sharedNamespace},
		{"neighbours", sharedCluster},
		{"classes", defaultClass},
		{"classes-of-module", classOfModule},
		{"zone", importedZone},
		{"people", people},
		{"chart", chart},
		{"generated", generatedStays},
		{"generated-before", generatedWithoutRecord},
		{"generated-live", generatedTakenOver},
		{"generated-token", renamedToken},
		{"failed-jobs", failedJobs},
		{"successful-jobs", successfulJobs},
		{"contract", contract},
		{"folder", newFolder},
		{"interrupted", interrupted},
		{"forged", forgedBucket},
		{"imitated", forgedOwner},
		{"lockfile", lockFileRemoved},
		{"bucket-shared", foreignObjectsStay},
		{"bucket-taken", foreignKeyRefused},
		{"bucket-declined", declinedPlanWritesNothing},
		{"bucket-legacy", legacyBucket},
		{"bucket-interrupted", interruptedPurge},
		{"bucket-keyless", purgeWithoutSigningKey},
		{"bucket-unsuitable", unsuitableServer},
		{"module", ownModule},
		{"operators", operatorsJoinAndLeave},
		{"given", givenToken},
		{"watched", watched},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel() // they wait more than they work
			test.run(t, newWorld(t, s, test.name))
		})
	}
}

func clientOf(t *testing.T, kubeconfig string) kubernetes.Interface {
	t.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	config.QPS = -1
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		t.Fatal(err)
	}
	return client
}
