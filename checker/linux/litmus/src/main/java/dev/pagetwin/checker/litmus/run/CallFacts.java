package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.ReclaimPlans;
import dev.pagetwin.checker.litmus.plan.Remark;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.Machine;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.fork.Cow;
import dev.pagetwin.spec.op.large.LargeReuse;
import dev.pagetwin.spec.op.large.LargeSwapIn;
import dev.pagetwin.spec.op.migrate.Migrate;
import dev.pagetwin.spec.op.swap.Readahead;
import dev.pagetwin.spec.op.swap.Reclaim;
import dev.pagetwin.spec.op.swap.SwapIn;
import dev.pagetwin.spec.op.swap.Willneed;
import dev.pagetwin.spec.op.tagstorage.Storage;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Pfn;
import dev.pagetwin.spec.state.Va;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Collects what one call of a litmus test shows in one run on the model: its result, the data and tags that it reads,
 * the state of the pages for {@code observe}, and counters such as {@code faults} or {@code vmstat.pswpin}. These named
 * values are the call's <em>facts</em>.
 *
 * <p>{@link CaseRun} passes it each operation that the call takes, and each {@link Remark}: a value or event that the
 * call reports, such as its result. A fact is reported as unknown if the run has met a <em>limit</em> that affects it.
 * A limit is a known difference between the model and Linux ({@link ReachedLimits}).
 */
final class CallFacts {
    // The names of the counters. A name with "vmstat." is a counter of /proc/vmstat.
    static final String PAGES_WRITTEN = "vmstat.pswpout";
    static final String ZEROES_SWAPPED = "vmstat.swpout_zero";
    private static final String PAGES_READ = "vmstat.pswpin";
    private static final String PAGES_MIGRATED = "vmstat.pgmigrate_success";
    static final String FAULTS = "faults";
    private static final String COPIES = "copies";
    private static final String PAGES_REUSED = "vmstat.pgreuse";
    private static final Set<String> COUNTERS =
            Set.of(PAGES_WRITTEN, ZEROES_SWAPPED, PAGES_READ, PAGES_MIGRATED, FAULTS, COPIES, PAGES_REUSED);

    private final Call call;

    /** The granules that the call reads in each page. */
    private final List<Integer> granules;

    private final Set<String> askedFacts;
    private final ReachedLimits limits;
    /** Translates the model's page data back into the bytes that the test has written. */
    private final DataValues data;

    private final RunOutcome.Facts facts = new RunOutcome.Facts();
    /** The value of each counter that the call has changed, by name. */
    private final Map<String, Integer> counters = new HashMap<>();
    /** The counters whose value in Linux the model cannot tell for this call. */
    private final Set<String> unknownCounters = new HashSet<>();

    /** The call's result, which is 0 unless the call reports another. */
    private String result = "0";

    /**
     * How many data values the call has reported. The page and granule of the next value are computed from this count.
     */
    private int granulesRead;
    /** Whether the call has taken a swap fault. */
    private boolean hasSwappedIn;

    /**
     * @param askedFacts the names of the facts that are part of the test's outcome. A limit is reported only if it
     *     hides one of these
     */
    CallFacts(Call call, Set<String> askedFacts, List<Integer> shownGranules, DataValues data, ReachedLimits limits) {
        this.call = call;
        this.askedFacts = askedFacts;
        this.limits = limits;
        this.granules = call.type().takes(Arg.GRANULE) ? List.of(call.get(Arg.GRANULE)) : shownGranules;
        this.data = data;
    }

    /** Records something that the call's plan has reported. */
    void add(Remark remark) {
        switch (remark.kind()) {
            case RESULT -> result = remark.value();
            case SIGNAL -> addFact(RunOutcome.SIGNAL, remark.value(), /* isInSwap= */ false);
            case TAG -> addFact("tag", remark.value(), /* isInSwap= */ false);
            case DATA -> {
                // The values arrive page by page, and within a page granule by granule.
                int va = call.va() + granulesRead / granules.size();
                int granule = granules.get(granulesRead % granules.size());
                granulesRead++;
                addFact("data", data.fact(remark.value(), va, granule), /* isInSwap= */ false);
            }
            case FAULT -> counters.merge(FAULTS, 1, Integer::sum);
            // After an injected failure or an unmodelled step, we cannot tell how many faults Linux would take.
            case INJECTED, LACKS -> unknownCounters.add(FAULTS);
            case LIMIT -> {}
        }
    }

    /**
     * Adds a value of a fact, or "unknown" if the test asks for the fact and a limit hides it.
     *
     * @param isInSwap whether the fact is about a page in swap
     */
    private void addFact(String name, String value, boolean isInSwap) {
        facts.add(name, askedFacts.contains(name) ? limits.valueOf(name, value, isInSwap) : value);
    }

    /** Notes the state in which the call begins. */
    void begin(Machine m) {
        addResidency(m, /* sign= */ -1);
    }

    /**
     * Notes that the call has returned, and decides which counters are unknown. This must be decided now: a later call
     * may meet a limit, which must not affect the counters of this call.
     */
    void end(Machine m) {
        addResidency(m, /* sign= */ 1);
        for (String name : askedFacts) {
            if (!isCounted(name)) {
                continue;
            }
            String value = limits.valueOf(name, measure(name), /* isInSwap= */ false);
            if (value.equals(RunOutcome.UNKNOWN)) {
                unknownCounters.add(name);
            }
        }
    }

    /**
     * Updates the counters for sizes of {@code /proc/pid/smaps} that the test asks for. Each size is subtracted at the
     * call's start and added at its end, so its counter holds the change.
     */
    private void addResidency(Machine m, int sign) {
        for (String name : askedFacts) {
            Residency size = Residency.named(name);
            if (size != null) {
                counters.merge(name, sign * size.in(m, MmId.of(call.mm())), Integer::sum);
            }
        }
    }

    /** Whether the model has a counter of this name. */
    private static boolean isCounted(String name) {
        return COUNTERS.contains(name) || Residency.named(name) != null;
    }

    /** Counts an operation that has succeeded. */
    void count(Op op, Machine before, Machine after) {
        // A write to swap counts only if the page has a slot afterwards.
        if (op instanceof Reclaim.Writeback write && after.slotOf(write.page()) != null) {
            String counter = ReclaimPlans.isZeroFilled(before, write.page()) ? ZEROES_SWAPPED : PAGES_WRITTEN;
            countFolio(counter, before, write.page());
        } else if (op instanceof Migrate.Move move) {
            countFolio(PAGES_MIGRATED, before, move.page());
        } else if (op instanceof SwapIn.Read read) {
            countRead(after, read.page());
        } else if (op instanceof LargeSwapIn.Read read) {
            countRead(after, read.page());
        } else if (op instanceof Readahead read) {
            countRead(after, read.page());
        } else if (op instanceof Willneed read) {
            countRead(after, read.page());
        } else if (op instanceof Cow.Map) {
            counters.merge(COPIES, 1, Integer::sum);
        } else if (op instanceof Cow.Reuse || op instanceof LargeReuse) {
            counters.merge(PAGES_REUSED, 1, Integer::sum);
            if (hasSwappedIn) {
                // Linux 6.12 may make the page exclusive in the swap fault itself, and then counts no reuse.
                unknownCounters.add(PAGES_REUSED);
            }
        } else if (op instanceof SwapIn.Lookup) {
            hasSwappedIn = true;
        } else if (op instanceof Storage.Map) {
            // This access has faulted for tag storage, so its number of faults is not known.
            unknownCounters.add(FAULTS);
        }
    }

    /**
     * Counts a read from swap. A zero-filled folio needs no I/O, and does not count. The folio is null if its
     * allocation has failed.
     */
    private void countRead(Machine m, @Nullable Pfn folio) {
        if (folio != null && !ReclaimPlans.isZeroFilled(m, folio)) {
            countFolio(PAGES_READ, m, folio);
        }
    }

    private void countFolio(String counter, Machine m, Pfn folio) {
        counters.merge(counter, m.pagesOf(folio).size(), Integer::sum);
    }

    /** Adds the facts of each page of an {@code observe} call. */
    void observe(PageFacts pages) {
        List<String> names = RunOutcome.factNamesShownBy(call).stream()
                .filter(name -> !name.equals(RunOutcome.RESULT))
                .toList();
        for (int i = 0; i < call.len(); i++) {
            Va va = Va.of(call.va() + i);
            Map<String, String> page = pages.of(va);
            names.forEach(name -> addFact(name, page.getOrDefault(name, RunOutcome.UNKNOWN), pages.isInSwap(va)));
        }
    }

    /** Whether the call has done anything that this counter counts. */
    boolean hasCounted(String counter) {
        return counters.containsKey(counter);
    }

    /** The value of a counter, or {@link RunOutcome#UNKNOWN} if the model cannot tell it. */
    String measure(String name) {
        return isCounted(name) && !unknownCounters.contains(name)
                ? counters.getOrDefault(name, 0).toString()
                : RunOutcome.UNKNOWN;
    }

    /** The facts that this type of call always shows, as it does on a kernel. Counters are not among them. */
    Map<String, List<String>> shown() {
        Map<String, List<String>> shown = new LinkedHashMap<>();
        shown.put(RunOutcome.RESULT, List.of(result));
        shown.putAll(facts.collapsed());
        // factNamesShownBy() lists the facts of this type of call.
        shown.keySet().retainAll(Set.copyOf(RunOutcome.factNamesShownBy(call)));
        return shown;
    }
}
