package dev.pagetwin.spec.monitor;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Holds back the violations that are harmless if their address space is being torn down ({@link Exemption#DEAD_ASID}).
 * No event announces a teardown, so {@link Tlb} learns only later whether such a violation counts. It does count once
 * the address space runs again, or once the kernel flushes the address after all.
 */
final class SuspectedBreaches {
    private final MmuChecks checks;
    private final Map<Integer, List<Breach>> byAsid = new LinkedHashMap<>();

    SuspectedBreaches(MmuChecks checks) {
        this.checks = checks;
    }

    void add(Breach breach) {
        byAsid.computeIfAbsent(breach.store().entry().asid(), _ -> new ArrayList<>())
                .add(breach);
    }

    void confirm(int asid, Predicate<Breach> isConfirmed) {
        List<Breach> suspects = byAsid.get(asid);
        if (suspects != null) {
            suspects.removeIf(breach -> {
                boolean confirmed = isConfirmed.test(breach);
                if (confirmed) {
                    checks.add(breach);
                }
                return confirmed;
            });
        }
    }

    /** Ends an address space. Its suspected violations are dropped if the exemption is granted, and else reported. */
    void settle(int asid) {
        confirm(asid, _ -> !checks.tryExempt(Exemption.DEAD_ASID));
        byAsid.remove(asid);
    }

    void settleAll() {
        List.copyOf(byAsid.keySet()).forEach(this::settle);
    }
}
