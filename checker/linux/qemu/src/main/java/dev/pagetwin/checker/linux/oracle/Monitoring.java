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

/**
 * What the specification's monitors and invariants have found in a trace, since its last pause.
 *
 * @param rules the checks of the rules for page tables and TLBs
 * @param invariants the checks of the kernel's state after each call
 */
public record Monitoring(MmuChecks rules, StateChecks invariants) {
    static final Monitoring NONE = new Monitoring(MmuChecks.of(List.of(), 0, Set.of()), StateChecks.NONE);

    /**
     * Judges the trace of some calls. Dropping a dirty bit is excused only if one of them is {@code MADV_FREE}: in the
     * page tables, a buggy {@code MADV_COLD} would look just the same.
     */
    static Monitoring of(List<Call> calls, Trace trace) {
        Set<Exemption> granted = EnumSet.allOf(Exemption.class);
        if (calls.stream().noneMatch(call -> call.type() == CallType.FREE)) {
            granted.remove(Exemption.LAZY_FREE);
        }
        return new Monitoring(trace.mmu().check(granted), StateChecks.of(trace.states()));
    }

    /** Returns these results with the counts of invariants that were checked elsewhere. */
    Monitoring plusCheckCounts(Map<String, Long> reached) {
        return new Monitoring(rules, invariants.plus(reached));
    }
}
