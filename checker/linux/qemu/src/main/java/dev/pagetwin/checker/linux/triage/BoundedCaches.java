package dev.pagetwin.checker.linux.triage;

import dev.pagetwin.checker.linux.guest.calls.Capabilities;
import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.oracle.CacheGrowth;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.oracle.Runner;
import dev.pagetwin.checker.linux.oracle.finding.Finding;
import dev.pagetwin.checker.linux.oracle.finding.Timing;
import java.util.HashSet;
import java.util.Set;

/**
 * Tells a real leak from a bounded cache, for the {@link Judge}. A bounded cache is a slab cache that grows for many
 * runs of a program, but then stops. In the few runs of an ordinary leak check, it looks like a leak.
 */
final class BoundedCaches {
    /** A slab cache that still grows after this many runs of a program has a leak. */
    private static final int CACHE_FILLING_RUNS = 300;

    private final Runner patched;
    private final Capabilities kernel;

    /** The leaks that have turned out to be a bounded cache. */
    private final Set<Failure.Identity> falseLeaks = new HashSet<>();

    BoundedCaches(Runner patched, Capabilities kernel) {
        this.patched = patched;
        this.kernel = kernel;
    }

    /**
     * Whether the programs raise a slab counter at first, and no longer after many runs.
     *
     * <p>The programs run without their races and injected failures. A real leak in a race or on an error path can also
     * stop growing, because later runs no longer hit the race or the error path.
     */
    boolean fillsBoundedCache(Finding finding) {
        Finding untimed = Timing.withoutTimedEvents(finding);
        return slabCacheGrowth(untimed) == CacheGrowth.STOPS && untimed.reproduceOn(patched) != null;
    }

    /**
     * Whether the original programs really leak, although {@link #fillsBoundedCache} was true of their shrunk form. If
     * that method has run the very same programs, they are not run again.
     */
    boolean leaksBeforeShrinking(Finding original, Finding shrunk) {
        boolean isAlreadyMeasured = original.equals(Timing.withoutTimedEvents(shrunk));
        return !isAlreadyMeasured && slabCacheGrowth(original) == CacheGrowth.CONTINUES;
    }

    /** Remembers that the slab cache of this leak has turned out to be bounded. */
    void remember(Finding leak) {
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
     * Whether the slab cache of a leak stops growing after many runs; UNKNOWN for any other failure. The answer is also
     * UNKNOWN for a <i>primary</i> counter, which counts mm's own objects, such as saved tags. A real leak of saved
     * tags also stops growing once the swap slots are reused, and must not pass for a bounded cache.
     */
    private CacheGrowth slabCacheGrowth(Finding finding) {
        Failure failure = finding.failure();
        if (failure.kind() != Failure.Kind.LEAK) {
            return CacheGrowth.UNKNOWN;
        }
        return LeakCounter.named(failure.subject(), kernel.pageSize())
                .filter(counter -> counter.isSlab() && !counter.isPrimary())
                .map(counter -> patched.leakDetector(finding.programs()).growthAfter(counter, CACHE_FILLING_RUNS))
                .orElse(CacheGrowth.UNKNOWN);
    }
}
