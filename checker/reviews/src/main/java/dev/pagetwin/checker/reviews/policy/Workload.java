package dev.pagetwin.checker.reviews.policy;

import java.util.Locale;

/**
 * A simulated mix of eight programs, on which page allocation policies for MTE are compared. Each program is a process
 * with one mapping, its working set, part of which may be PROT_MTE. There is no swap, sharing or reclaim.
 *
 * <p>First the programs start in turn, and fault in their working sets. Then time passes in <em>ticks</em>. In each
 * tick a random program discards a page, pins a page, exits, or writes to a page. The workload gives the probability of
 * the first three in percent; all other ticks write. A program that has exited restarts, and faults in two pages per
 * tick.
 */
public enum Workload {
    /** The first and the last program tag half of their pages. */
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
    /** One program after another enables PROT_MTE on half of its existing pages. */
    ADOPTION(
            "gradual adoption: one program after the other asks for PROT_MTE",
            /* fill= */ 1.00,
            /* discardPercent= */ 20,
            /* pinPercent= */ 4,
            /* exitPercent= */ 0) {
        @Override
        double taggedFraction(int program, double time) {
            // The programs adopt MTE at equal intervals: the first after 1/8 of the run, the second after 2/8.
            // The run ends before the last does.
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
    /** One program in four tags half of its pages. Programs exit often, and memory is overcommitted. */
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

    /** The sum of all working sets, divided by the usable memory. Above 1, memory is overcommitted. */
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
     * The fraction of a program's mapping that is PROT_MTE. That part is at the start of the mapping.
     *
     * @param program the program's number, from 0
     * @param time the part of the run that has passed, from 0 to 1
     */
    abstract double taggedFraction(int program, double time);

    /** A program's working set in pages. */
    public int workingSetPages(int program, WorkloadSize size) {
        // The machine consists of data pages and tag storage, the memory for their tags. Tag storage can be lent to
        // untagged pages only. So if all pages are tagged, only the data pages are usable.
        int usablePages = this == EVERYTHING ? size.dataPages() : size.totalPages();
        int pagesOfAllPrograms = (int) Math.round(fill * usablePages);
        // Divide the total evenly. The first programs get one page each of the remainder.
        int remainder = pagesOfAllPrograms % WorkloadSize.PROGRAMS;
        return pagesOfAllPrograms / WorkloadSize.PROGRAMS + (program < remainder ? 1 : 0);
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
