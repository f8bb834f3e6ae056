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

/** Collects the facts of one call in one run on the model. Those that a limit affects become unknown. */
final class CallFacts {
    private final Call call;

    private final List<Integer> granules;

    private final Set<String> askedFacts;

    private final ReachedLimits limits;
    private final DataValues data;

    private final RunOutcome.Facts facts = new RunOutcome.Facts();

    private final CallCounters counters;
    private String result = "0";

    private int granulesRead;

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
                addFact("data", data.byteRead(remark.value(), va, granule), /* isInSwap= */ false);
            }
            case FAULT -> counters.countFault();
            // After a failed allocation or a lacking feature, the faults in Linux are unknown.
            case INJECTED, LACKS -> counters.markFaultsUnknown();
            case LIMIT -> {} // CaseRunRecorder adds the limit to the run's limits
        }
    }

    private void addFact(String name, String value, boolean isInSwap) {
        facts.add(name, askedFacts.contains(name) ? limits.valueOrUnknown(name, value, isInSwap) : value);
    }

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

    /** The facts that this type of call always shows, without counters. */
    Map<String, List<String>> shown() {
        Map<String, List<String>> shown = new LinkedHashMap<>();
        shown.put(RunOutcome.RESULT, List.of(result));
        shown.putAll(facts.collapsed());
        shown.keySet().retainAll(Set.copyOf(RunOutcome.factNamesShownBy(call)));
        return shown;
    }
}
