package dev.pagetwin.checker.bench.mutation;

import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A row of {@link MutationRun}'s output. {@code evidence} is the test that failed, and how; empty for a survivor. */
record MutantResult(Mutant mutant, Status status, int runs, String evidence) {
    static final String TSV_HEADER = "number\tfile\tline\tmutation\tstatus\truns\tevidence";

    enum Status {
        KILLED,
        THREW,
        /** The mutant took far more work or memory than the original. */
        RAN_AWAY,
        /** No test executes the instruction. */
        NOT_RUN,
        /** The tests execute the instruction only with values for which the mutant does the same. */
        NO_DIFFERENCE,
        /** All tests that the mutant got have passed. */
        SURVIVED;

        boolean isCrash() {
            return this == THREW || this == RAN_AWAY;
        }

        boolean isSurvivor() {
            return this != KILLED && !isCrash();
        }

        String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    String tsv() {
        return Stream.of(
                        mutant.number(),
                        mutant.file(),
                        mutant.line(),
                        mutant.description(),
                        status.text(),
                        runs,
                        evidence)
                .map(String::valueOf)
                .collect(Collectors.joining("\t"));
    }
}
