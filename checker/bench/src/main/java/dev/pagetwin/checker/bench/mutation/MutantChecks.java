package dev.pagetwin.checker.bench.mutation;

import java.util.List;

/** Runs the checks against the possibly mutated classes of its own class loader. */
public final class MutantChecks {
    private MutantChecks() {}

    /**
     * Names the first technique that kills the mutant.
     *
     * @param next called before each check
     */
    public static String killer(Runnable next) {
        Killer asked = Killer.REPLAY;
        try {
            next.run();
            for (List<MutantCheck> group : MutantCheck.all()) {
                for (MutantCheck check : group) {
                    next.run();
                    Killer killer = check.run();
                    if (killer != Killer.NONE) {
                        return killer.name();
                    }
                }
                asked = Killer.LOCKSTEP;
            }
        } catch (Exception | StackOverflowError | AssertionError | LinkageError e) {
            return asked.name();
        }
        return Killer.NONE.name();
    }
}
