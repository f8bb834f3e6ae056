package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import dev.pagetwin.spec.monitor.Exemption;
import dev.pagetwin.spec.monitor.MmuChecks;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The results of the specification's monitors and invariants on a trace since its last pause. */
public record Monitoring(MmuChecks rules, StateChecks invariants) {
    static final Monitoring NONE = new Monitoring(MmuChecks.of(List.of(), 0, Set.of()), StateChecks.NONE);

    /**
     * Judges the trace of some calls. To hardware, a {@code MADV_COLD} that loses a dirty bit looks like {@code
     * MADV_FREE}. Only the calls tell.
     */
    static Monitoring of(List<Call> calls, Trace trace) {
        Set<Exemption> granted = EnumSet.allOf(Exemption.class);
        if (calls.stream().noneMatch(call -> call.type() == CallType.FREE)) {
            granted.remove(Exemption.LAZY_FREE);
        }
        return new Monitoring(trace.mmu().check(granted), StateChecks.of(trace.states()));
    }

    /** Returns these results with the counts of invariants that were checked elsewhere. */
    Monitoring plus(Map<String, Long> reached) {
        return new Monitoring(rules, invariants.plus(reached));
    }
}
