package dev.pagetwin.checker.litmus.run;

import dev.pagetwin.checker.litmus.RunOutcome;
import dev.pagetwin.checker.litmus.plan.Remark;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.spec.state.Va;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Collects what one call of a litmus test (a short program of system calls and memory accesses) shows in one run on the
 * model. These named values are the call's <em>facts</em>: its result, the data and tags that it reads, and its {@link
 * CallCounters}. The call {@code observe} also shows the state of its pages, such as {@code dirty=yes}.
 *
 * <p>A <em>limit</em> is a known difference between the model and Linux. Once the run has met a limit ({@link
 * ReachedLimits}), the facts that the limit affects are reported as unknown.
 */
final class CallFacts {
    private final Call call;

    /** The granules (the 16-byte units that have a tag) that the call reports for each page. */
    private final List<Integer> granules;

    /** The names of the facts that the test asks for. Only these facts are checked against the limits. */
    private final Set<String> askedFacts;

    private final ReachedLimits limits;
    /** Translates the model's page data back into the bytes that the test has written. */
    private final DataValues data;

    private final RunOutcome.Facts facts = new RunOutcome.Facts();

    private final CallCounters counters;
    /** The call's result, which is 0 unless the call reports another. */
    private String result = "0";

    /**
     * How many data values the call has reported. The page and granule of the next value are computed from this count.
     */
    private int granulesRead;

    /**
     * Begins with no facts.
     *
     * @param shownGranules the granules that a call reports if it has no argument {@code granule}
     */
    CallFacts(Call call, Set<String> askedFacts, List<Integer> shownGranules, DataValues data, ReachedLimits limits) {
        this.call = call;
        this.askedFacts = askedFacts;
        this.limits = limits;
        this.granules = call.type().takes(Arg.GRANULE) ? List.of(call.get(Arg.GRANULE)) : shownGranules;
        this.data = data;
        this.counters = new CallCounters(call.mm(), askedFacts, limits);
    }

    CallCounters counters() {
        return counters;
    }

    /** Records a value or event that the call has reported, such as its result. */
    void add(Remark remark) {
        switch (remark.kind()) {
            case RESULT -> result = remark.value();
            case SIGNAL -> addFact(RunOutcome.SIGNAL, remark.value(), /* isInSwap= */ false);
            case TAG -> addFact("tag", remark.value(), /* isInSwap= */ false);
            case DATA -> {
                // The values arrive page by page, and within a page granule by granule. With two granules in each page,
                // values 0 and 1 are from the first page, and values 2 and 3 are from the second.
                int va = call.va() + granulesRead / granules.size();
                int granule = granules.get(granulesRead % granules.size());
                granulesRead++;
                addFact("data", data.byteRead(remark.value(), va, granule), /* isInSwap= */ false);
            }
            case FAULT -> counters.countFault();
            // An allocation was made to fail, or the model lacks a feature. The faults in Linux are then unknown.
            case INJECTED, LACKS -> counters.markFaultsUnknown();
            case LIMIT -> {} // CaseRunRecorder adds the limit to the run's limits
        }
    }

    /**
     * Adds one value to a fact. The value is replaced by "unknown" if the test asks for the fact and a limit affects
     * it.
     *
     * @param isInSwap whether the fact is about a page in swap
     */
    private void addFact(String name, String value, boolean isInSwap) {
        facts.add(name, askedFacts.contains(name) ? limits.valueOrUnknown(name, value, isInSwap) : value);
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

    /**
     * Returns the facts that this type of call always shows, on the model as on a real kernel. Counters are not among
     * them. A fact has a value for each page or granule, or a single value if all of these are equal.
     */
    Map<String, List<String>> shown() {
        Map<String, List<String>> shown = new LinkedHashMap<>();
        shown.put(RunOutcome.RESULT, List.of(result));
        shown.putAll(facts.collapsed());
        shown.keySet().retainAll(Set.copyOf(RunOutcome.factNamesShownBy(call)));
        return shown;
    }
}
