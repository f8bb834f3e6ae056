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
 * Collects what one call of a litmus test shows in one run on the model: its result, the data and tags that it
 * reads, the state of the pages for {@code observe}, and its {@link CallCounters}. These named values are the
 * call's <em>facts</em>, from which {@link CaseRunRecorder} builds the run's outcome.
 *
 * <p>A fact is reported as unknown if the run has met a <em>limit</em> that affects it: a known difference
 * between the model and Linux ({@link ReachedLimits}).
 */
final class CallFacts {
    private final Call call;

    /** The granules that the call reads in each page. */
    private final List<Integer> granules;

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
     * @param askedFacts the names of the facts that are part of the test's outcome. A limit is reported only if it
     *     hides one of these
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
                // The values arrive page by page, and within a page granule by granule.
                int va = call.va() + granulesRead / granules.size();
                int granule = granules.get(granulesRead % granules.size());
                granulesRead++;
                addFact("data", data.fact(remark.value(), va, granule), /* isInSwap= */ false);
            }
            case FAULT -> counters.countFault();
            // After an injected failure or an unmodelled step, we cannot tell how many faults Linux would take.
            case INJECTED, LACKS -> counters.markFaultsUnknown();
            case LIMIT -> {}
        }
    }

    /**
     * Adds a value of a fact, or "unknown" if the test asks for the fact and a limit hides it.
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

    /** The facts that this type of call always shows, as it does on a kernel. Counters are not among them. */
    Map<String, List<String>> shown() {
        Map<String, List<String>> shown = new LinkedHashMap<>();
        shown.put(RunOutcome.RESULT, List.of(result));
        shown.putAll(facts.collapsed());
        shown.keySet().retainAll(Set.copyOf(RunOutcome.factNamesShownBy(call)));
        return shown;
    }
}
