package dev.pagetwin.checker.reviews.policy;

import java.util.Locale;

/**
 * A synthetic workload of eight processes, each with one mapping, part of which may be PROT_MTE. They start in turn and
 * fault in their working sets. At each tick a random process discards a page, pins one (briefly or long-term), writes
 * to one, or exits. The process that replaces an exited process faults in two pages per tick. There is no swap, sharing
 * or reclaim.
 */
public enum Workload {
    /** The first and the last process tag half of their pages. */
    SERVICES(
            "few secure services, half tagged from boot: the first and the last to begin",
            /* fill= */ 1.00,
            /* discardPercent= */ 20,
            /* pinPercent= */ 4,
            /* exitPercent= */ 0) {
        @Override
        double taggedFraction(int program, double time) {
            return program == 0 || program == WorkloadSize.PROGRAMS - 1 ? 0.5 : 0;
        }
    },
    /** One process after another enables PROT_MTE on half of its existing pages. */
    ADOPTION(
            "gradual adoption: one program after the other asks for PROT_MTE",
            /* fill= */ 1.00,
            /* discardPercent= */ 20,
            /* pinPercent= */ 4,
            /* exitPercent= */ 0) {
        @Override
        double taggedFraction(int program, double time) {
            // The programs adopt MTE at equal intervals: the first after 1/8 of the run, the second after 2/8.
            boolean hasAdopted = time * WorkloadSize.PROGRAMS >= program + 1;
            return hasAdopted ? 0.5 : 0;
        }
    },
    /** All pages are tagged, and the working sets fill all taggable memory. */
    EVERYTHING(
            "everything tagged",
            /* fill= */ 1.00,
            /* discardPercent= */ 20,
            /* pinPercent= */ 4,
            /* exitPercent= */ 0) {
        @Override
        double taggedFraction(int program, double time) {
            return 1;
        }
    },
    /** One process in four tags half of its pages. Processes are short-lived and memory is overcommitted. */
    CHURN(
            "heavy churn: one program in four half tagged, short lives, memory runs short",
            /* fill= */ 1.10,
            /* discardPercent= */ 20,
            /* pinPercent= */ 6,
            /* exitPercent= */ 6) {
        @Override
        double taggedFraction(int program, double time) {
            return program % 4 == 0 ? 0.5 : 0;
        }
    };

    private final String description;

    /** The sum of all working sets, as a multiple of the memory that can hold them. */
    private final double fill;

    private final int discardPercent;
    private final int pinPercent;
    private final int exitPercent;

    Workload(String description, double fill, int discardPercent, int pinPercent, int exitPercent) {
        this.description = description;
        this.fill = fill;
        this.discardPercent = discardPercent;
        this.pinPercent = pinPercent;
        this.exitPercent = exitPercent;
    }

    /** The name in options and reports. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** A one-line description. */
    public String description() {
        return description;
    }

    /**
     * The fraction of a process's mapping that is PROT_MTE, counted from its start. {@code time} runs from 0 at the
     * start of the workload to 1 at its end.
     */
    abstract double taggedFraction(int program, double time);

    /** A process's working set in pages. */
    public int workingSetPages(int program, WorkloadSize size) {
        // Tagged pages cannot live in tag storage. So if all pages are tagged, only the data pages are usable.
        int usablePages = this == EVERYTHING ? size.dataPages() : size.totalPages();
        int together = (int) Math.round(fill * usablePages);
        // Divide the total evenly. The first programs get one page each of the remainder.
        return together / WorkloadSize.PROGRAMS + (program < together % WorkloadSize.PROGRAMS ? 1 : 0);
    }

    /** The percentage of ticks that discard a page. */
    public int discardPercent() {
        return discardPercent;
    }

    /** The percentage of ticks that pin a page. */
    public int pinPercent() {
        return pinPercent;
    }

    /** The percentage of ticks at which a process exits. */
    public int exitPercent() {
        return exitPercent;
    }
}
