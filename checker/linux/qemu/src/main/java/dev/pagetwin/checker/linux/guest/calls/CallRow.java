package dev.pagetwin.checker.linux.guest.calls;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.CallType;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * One row of {@code calls.txt}, which describes one type of call that a test program can make. A call is a system call
 * or a memory access. The row says how often random programs make the call, what the shrinker may replace it with, and
 * how it is documented. A row has five columns:
 *
 * <pre>
 * name    | man page            | weight | flags and options | meaning
 * vm.read | process_vm_readv(2) | 10     | simpler=read      | reads one granule with process_vm_readv()
 * </pre>
 *
 * @param type the type of call, which defines the arguments and the effect
 * @param manPage such as {@code madvise(2)}; empty if there is none
 * @param weight how often the generator of random programs draws the call, relative to other calls
 * @param family the option {@code family=}, or empty. It names a group of related calls, such as {@code vma}. Each
 *     random program favours one family
 * @param nameInSignature the option {@code as=}, or else the call's name. A signature is a short description of a
 *     failure, used to recognise duplicates. Calls with the same effect have the same name in it
 * @param simpler the option {@code simpler=}: the call that the shrinker tries instead. By default, the call itself
 */
public record CallRow(
        CallType type,
        String manPage,
        Weight weight,
        Set<Flag> flags,
        String family,
        String nameInSignature,
        CallType simpler,
        String meaning) {
    private static final int NAME_COLUMN = 0;
    private static final int MAN_PAGE_COLUMN = 1;
    private static final int WEIGHT_COLUMN = 2;
    private static final int FLAGS_COLUMN = 3;
    private static final int MEANING_COLUMN = 4;
    private static final int COLUMNS = 5;

    /** Marks the calls that need special treatment when programs are generated, shrunk or compared. */
    public enum Flag {
        /**
         * Every random program in which the call has a weight may draw it. Without this flag, the call is turned off in
         * a random share of the programs (swarm testing).
         */
        ALWAYS,
        /** At most one random program in eight may draw the call. */
        RARE,
        /** The call takes long. The search through folio states seldom chooses it, and the shrinker drops it first. */
        SLOW,
        /** The call is so common that a failure's signature does not mention it. */
        ORDINARY,
        /** The call discards the state of its pages. */
        DESTRUCTIVE,
        /** The call contends for a page or a page table, so it is often chosen for a race. */
        CONTENDS,
        /** The call undoes another call, so it is often applied to a whole VMA. */
        UNDOES,
        /** The call's pages may be shared afterwards. */
        SHARES,

        /**
         * No allocation failure is injected into the call. Such a call typically reads a counter, changes a setting of
         * the test itself, or allocates in a driver.
         */
        NO_INJECTION,
        /**
         * The call's effect does not show in the state of any page. To tell the states before and after it apart, the
         * search through folio states records that the call was made.
         */
        UNOBSERVABLE,
        /**
         * The call works on all of the machine's memory. Its effect on the counters, and its cost, therefore vary with
         * the physical layout of memory after each boot.
         */
        MACHINE_WIDE,
        /**
         * The call affects different pages after each boot. So the page states and counters after it are not compared
         * between a patched kernel and the unpatched one.
         */
        NOT_COMPARED
    }

    /** A property of a test program, on which a call's weight can depend. */
    public enum Condition {
        /** The program may make calls whose results the specification does not predict. */
        UNCHECKED,
        /** The program's pages are hugetlb pages. */
        HUGETLB,
        /** The program's memfd has {@code F_SEAL_SHRINK}. */
        SEALED,
        /** A thread handles the program's userfaults. */
        HANDLER,
        /** Write protection with userfaultfd is asynchronous. */
        ASYNC,
        /** The program has the setting {@code pool=}: its hugetlb pool is too small, or has only surplus pages. */
        POOL,
        /** The program's file is on a disk, rather than a memfd. */
        DISK,
        /** The program swaps to a zram that has a backing device ({@code swap=zram-backed}). */
        BACKED,
        LARGE_FOLIOS,
        /** The program's folios have the size of a PMD. */
        PMD,
        /** The program maps its file. */
        FILES,
        /** The program stores few different values, so that KSM can merge. */
        FEW_VALUES,

        /** The program's processes have KVM guests. */
        GUEST,
        /** The program has a mapping of 4 GiB, which owns whole page tables. */
        WIDE;

        /**
         * Returns a new set of the conditions that follow from {@code setup}, the program's first line, which holds its
         * settings. The caller adds those that depend on the rest of the program, such as {@link #FILES}.
         */
        public static Set<Condition> ofSetup(Call setup, int pmdOrder) {
            Set<Condition> conditions = EnumSet.noneOf(Condition.class);
            for (Condition condition : values()) {
                boolean holds = switch (condition) {
                    case UNCHECKED -> setup.has(Arg.UNCHECKED);
                    case HUGETLB -> setup.has(Arg.HUGETLB);
                    case SEALED -> setup.has(Arg.SEALED);
                    case HANDLER -> setup.has(Arg.HANDLER);
                    case ASYNC -> setup.is(Arg.TRACKING, "async");
                    case POOL -> setup.has(Arg.POOL);
                    case DISK -> setup.has(Arg.FILE);
                    case BACKED -> setup.is(Arg.SWAP, "zram-backed");
                    case LARGE_FOLIOS -> setup.has(Arg.ORDER);
                    case PMD -> setup.get(Arg.ORDER) == pmdOrder;
                    case FILES, FEW_VALUES, GUEST, WIDE -> false;
                };
                if (holds) {
                    conditions.add(condition);
                }
            }
            return conditions;
        }
    }

    /**
     * How often a call is drawn, depending on the program. For example, {@code unchecked+files:6 pmd:2 1} means 6 in a
     * program that meets both {@code unchecked} and {@code files}, else 2 if it meets {@code pmd}, and else 1.
     */
    public record Weight(List<Case> cases) {
        /** The weight in a program that meets all of these conditions. */
        public record Case(List<Condition> conditions, int weight) {}

        static Weight parse(String text) {
            List<Case> cases = new ArrayList<>();
            for (String word : words(text)) {
                // "unchecked+files:6" splits into the conditions and, last, the weight.
                String[] parts = word.split("[+:]");
                List<Condition> conditions = Stream.of(parts)
                        .limit(parts.length - 1)
                        .map(name -> Condition.valueOf(constantName(name)))
                        .toList();
                cases.add(new Case(conditions, Integer.parseInt(parts[parts.length - 1])));
            }
            return new Weight(cases);
        }

        /** Returns the weight of the first case whose conditions a program meets, or else 0. */
        public int forConditions(Set<Condition> metConditions) {
            for (Case candidate : cases) {
                if (metConditions.containsAll(candidate.conditions())) {
                    return candidate.weight();
                }
            }
            return 0;
        }
    }

    /**
     * Parses the columns of a row.
     *
     * @throws IllegalArgumentException for an unknown call, flag or condition, or a wrong number of columns
     */
    static CallRow parse(List<String> columns) {
        if (columns.size() != COLUMNS) {
            throw new IllegalArgumentException("found " + columns.size() + " columns, expected " + COLUMNS);
        }
        String name = columns.get(NAME_COLUMN);
        Set<Flag> flags = EnumSet.noneOf(Flag.class);
        Map<String, String> options = new HashMap<>();
        for (String word : words(columns.get(FLAGS_COLUMN))) {
            if (word.matches("(family|as|simpler)=.+")) {
                String[] option = word.split("=");
                options.put(option[0], option[1]);
            } else {
                flags.add(Flag.valueOf(constantName(word)));
            }
        }
        return new CallRow(
                CallType.named(name),
                columns.get(MAN_PAGE_COLUMN),
                Weight.parse(columns.get(WEIGHT_COLUMN)),
                flags,
                options.getOrDefault("family", ""),
                options.getOrDefault("as", name),
                CallType.named(options.getOrDefault("simpler", name)),
                columns.get(MEANING_COLUMN));
    }

    public boolean has(Flag flag) {
        return flags.contains(flag);
    }

    private static List<String> words(String text) {
        return text.isEmpty() ? List.of() : List.of(text.split(" +"));
    }

    /** Turns a word of the file into the name of an enum constant: {@code no-injection} into {@code NO_INJECTION}. */
    private static String constantName(String word) {
        return word.toUpperCase(Locale.ROOT).replace('-', '_');
    }
}
