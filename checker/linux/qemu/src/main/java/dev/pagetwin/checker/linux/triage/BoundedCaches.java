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
 * Tells a real leak from a bounded cache, so that the {@link Judge} does not blame a patch for a false leak. The leak
 * check repeats a test program a few times, and reports a leak if a counter of the kernel keeps growing. A <i>bounded
 * cache</i> is a slab cache that grows for many runs, but then stops. To the leak check, it looks like a leak.
 *
 * <p>A {@link Finding} is a failure, here a suspected leak, with the programs that cause it.
 */
final class BoundedCaches {
    /** A slab cache that still grows after this many runs of a program has a leak. */
    private static final int CACHE_FILLING_RUNS = 300;

    /** Runs programs on the patched kernel. */
    private final Runner patched;

    /** The leaks that have turned out to be a bounded cache. */
    private final Set<Failure.Identity> falseLeaks = new HashSet<>();

    BoundedCaches(Runner patched) {
        this.patched = patched;
    }

    /**
     * Whether the programs make a slab cache grow at first, but no longer after many runs.
     *
     * <p>The programs run without their races and injected allocation failures. Otherwise a real leak in a race or on
     * an error path could pass for a bounded cache: it stops growing once later runs miss the race or the error path.
     */
    boolean fillsBoundedCache(Finding finding) {
        Finding untimed = Retiming.withoutRacesAndInjections(finding);
        if (slabCacheGrowth(untimed) != CacheGrowth.STOPS) {
            return false;
        }
        boolean growsAtFirst = untimed.reproduceOn(patched) != null;
        return growsAtFirst;
    }

    /**
     * Whether the original programs really leak. Call this after {@link #fillsBoundedCache} has found that the shrunk
     * programs only fill a cache, since shrinking may have removed a real leak. If the original programs are exactly
     * what {@code fillsBoundedCache} has just run, the answer is false without another run.
     */
    boolean leaksBeforeShrinking(Finding original, Finding shrunk) {
        boolean isAlreadyMeasured = original.equals(Retiming.withoutRacesAndInjections(shrunk));
        return !isAlreadyMeasured && slabCacheGrowth(original) == CacheGrowth.CONTINUES;
    }

    /** Remembers that the slab cache of this leak has turned out to be bounded. */
    void rememberCacheAsBounded(Finding leak) {
        falseLeaks.add(leak.failure().identity());
    }

    /**
     * Whether a leak is only the filling of a remembered cache. Another program can really leak from the same slab
     * cache, so the growth is measured again.
     */
    boolean explainsLeak(Finding leak) {
        return falseLeaks.contains(leak.failure().identity()) && slabCacheGrowth(leak) != CacheGrowth.CONTINUES;
    }

    /**
     * Measures whether the slab cache of a leak stops growing after many runs. Returns UNKNOWN if the failure is not a
     * leak from a slab cache.
     *
     * <p>Also returns UNKNOWN for a <i>primary</i> counter, which counts mm's own objects, such as the tags that are
     * saved for a swap slot. A real leak of saved tags stops growing once the slots are reused, and would pass for a
     * bounded cache.
     */
    private CacheGrowth slabCacheGrowth(Finding finding) {
        LeakCounter counter = finding.failure().leakCounter();
        if (counter == null || !counter.isSlab() || counter.isPrimary()) {
            return CacheGrowth.UNKNOWN;
        }
        return patched.leakDetector(finding.programs()).growthAfter(counter, CACHE_FILLING_RUNS);
    }
}
