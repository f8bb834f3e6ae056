package dev.pagetwin.checker.linux.oracle;

import dev.pagetwin.checker.linux.guest.observe.LeakCounter;
import dev.pagetwin.checker.linux.guest.observe.Usage;
import dev.pagetwin.checker.linux.guest.vm.Vm;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** One leak moves many counters, so only the primary ones, or else the first, are reported. The rest are implied. */
record Leaks(List<Failure> reported, List<Failure> implied) {
    /** Reclaimable slab caches are left out unless they are primary. */
    static Leaks of(Map<LeakCounter, Long> drift, Vm vm) {
        List<Failure> reported = new ArrayList<>();
        List<Failure> implied = new ArrayList<>();
        drift.forEach((counter, amount) -> {
            Failure failure = Failure.ofLeak(counter, amount, vm.pageSize());
            if (counter.isPrimary()) {
                reported.add(failure);
            } else if (!Usage.isReclaimable(vm, counter)) {
                implied.add(failure);
            }
        });
        if (reported.isEmpty() && !implied.isEmpty()) {
            reported.add(implied.remove(0));
        }
        return new Leaks(reported, implied);
    }
}
