package dev.pagetwin.checker.reviews.policy;

import static dev.pagetwin.checker.reviews.policy.WorkloadSize.PROGRAMS;

import java.util.Locale;

/** A mix of programs. Each has one working set, whose first part may be PROT_MTE. */
public enum Workload {
    SERVICES("few secure services, half tagged from boot: the first and the last to begin"),
    ADOPTION("gradual adoption: one program after the other asks for PROT_MTE"),
    EVERYTHING("everything tagged"),
    CHURN("heavy churn: one program in four half tagged, short lives, memory runs short");

    private final String description;

    Workload(String description) {
        this.description = description;
    }

    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    public String description() {
        return description;
    }

    /** Together, the programs fill the memory that they could use if no tag took any room. */
    int workingSetPages(WorkloadSize size) {
        int pagesOfAll = switch (this) {
            case SERVICES, ADOPTION -> size.totalPages();
            case EVERYTHING -> size.dataPages();
            case CHURN -> size.totalPages() * 11 / 10;
        };
        return pagesOfAll / PROGRAMS;
    }

    /**
     * The share of a working set that is PROT_MTE. {@code program} counts from 0, and {@code time} runs from 0 to 1.
     */
    double taggedFraction(int program, double time) {
        return switch (this) {
            case SERVICES -> program == 0 || program == PROGRAMS - 1 ? 0.5 : 0;
            // The run ends before the last program's turn.
            case ADOPTION -> time * PROGRAMS >= program + 1 ? 0.5 : 0;
            case EVERYTHING -> 1;
            case CHURN -> program % 4 == 0 ? 0.5 : 0;
        };
    }
}
