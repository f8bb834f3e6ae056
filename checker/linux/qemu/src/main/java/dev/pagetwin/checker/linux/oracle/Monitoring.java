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

/** What the specification's monitors and invariants have found in a trace, since its last pause. */
public record Monitoring(MmuChecks rules, StateChecks invariants) {
    static final Monitoring NONE = new Monitoring(MmuChecks.of(List.of(), 0, Set.of()), StateChecks.NONE);

    /**
     * Only {@code MADV_FREE} excuses a dropped dirty bit: a buggy {@code MADV_COLD} would look the same in the page
     * tables.
     */
    static Monitoring of(List<Call> calls, Trace trace) {
        Set<Exemption> granted = EnumSet.allOf(Exemption.class);
        if (calls.stream().noneMatch(call -> call.type() == CallType.FREE)) {
            granted.remove(Exemption.LAZY_FREE);
        }
        return new Monitoring(trace.mmu().check(granted), StateChecks.of(trace.states()));
    }

    Monitoring plusCheckCounts(Map<String, Long> reached) {
        return new Monitoring(rules, invariants.plus(reached));
    }
}
