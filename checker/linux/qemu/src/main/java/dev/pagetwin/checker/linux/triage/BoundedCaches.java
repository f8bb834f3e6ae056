package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.LeakDetector.CacheGrowth;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Retiming;
import java.util.HashSet;
import java.util.Set;

/**
 * Tells a real leak from a <i>bounded cache</i>, a slab cache that grows for many runs but then stops. To the leak
 * check, which repeats a program only a few times, both look alike.
 */
final class BoundedCaches {
    private static final int CACHE_FILLING_RUNS = 300;

    private final Runner patched;

    private final Set<Failure.Identity> falseLeaks = new HashSet<>();

    BoundedCaches(Runner patched) {
        this.patched = patched;
    }

    /**
     * Runs without races and injections: a real leak there stops growing once later runs miss the race or the error
     * path, and could pass for a bounded cache.
     */
    boolean fillsBoundedCache(Finding finding) {
        Finding untimed = Retiming.withoutRacesAndInjections(finding);
        if (slabCacheGrowth(untimed) != CacheGrowth.STOPS) {
            return false;
        }
        boolean growsAtFirst = untimed.reproduceOn(patched) != null;
        return growsAtFirst;
    }

    /** Call this if the shrunk programs only fill a cache, since shrinking may have removed a real leak. */
    boolean leaksBeforeShrinking(Finding original, Finding shrunk) {
        boolean isAlreadyMeasured = original.equals(Retiming.withoutRacesAndInjections(shrunk));
        return !isAlreadyMeasured && slabCacheGrowth(original) == CacheGrowth.CONTINUES;
    }

    void rememberCacheAsBounded(Finding leak) {
        falseLeaks.add(leak.failure().identity());
    }

    /** Another program can really leak from the same slab cache, so the growth is measured again. */
    boolean explainsLeak(Finding leak) {
        return falseLeaks.contains(leak.failure().identity()) && slabCacheGrowth(leak) != CacheGrowth.CONTINUES;
    }

    /**
     * UNKNOWN for a primary counter too: a real leak of saved tags stops growing once the swap slots are reused, and
     * would pass for a bounded cache.
     */
    private CacheGrowth slabCacheGrowth(Finding finding) {
        LeakCounter counter = finding.failure().leakCounter();
        if (counter == null || !counter.isSlab() || counter.isPrimary()) {
            return CacheGrowth.UNKNOWN;
        }
        return patched.leakDetector(finding.programs()).growthAfter(counter, CACHE_FILLING_RUNS);
    }
}
