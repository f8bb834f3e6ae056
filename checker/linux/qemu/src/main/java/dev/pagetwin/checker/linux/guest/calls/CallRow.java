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
 * One row of {@code calls.txt}:
 *
 * <pre>
 * name    | man page            | weight | flags and options | meaning
 * vm.read | process_vm_readv(2) | 10     | simpler=read      | reads one granule with process_vm_readv()
 * </pre>
 *
 * @param manPage empty if there is none
 * @param weight how often random programs draw the call, relative to other calls
 * @param family a group of related calls, such as {@code vma}, or empty. Each random program favours one family
 * @param nameInSignature {@code as=}, or else the call's name. Calls with the same effect share it
 * @param simpler the call that the shrinker tries instead; by default, the call itself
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

    public enum Flag {
        /** Exempt from swarm testing, which turns a call off in a random share of the programs. */
        ALWAYS,
        /** At most one random program in eight may draw the call. */
        RARE,
        /** The state search seldom chooses the call, and the shrinker drops it first. */
        SLOW,
        /** The call is so common that a failure's signature does not mention it. */
        ORDINARY,
        /** The call discards the state of its pages. */
        DESTRUCTIVE,
        /** The call contends for a page or a page table, so it is often chosen for a race. */
        CONTENDS,
        /** The call undoes another call, so it is often applied to a whole VMA. */
        UNDOES,
        SHARES,

        /** Gets no allocation failures: it typically reads a counter, sets up the test, or allocates in a driver. */
        NO_INJECTION,
        /** No page state shows the call's effect, so the state search records that it was made. */
        UNOBSERVABLE,
        /** Works on all memory, so its cost and its effect on counters vary with each boot's physical layout. */
        MACHINE_WIDE,
        /** Affects other pages after each boot, so later page states and counters are not compared with the base. */
        NOT_COMPARED
    }

    public enum Condition {
        /** The program may make calls whose results the specification does not predict. */
        UNCHECKED,
        HUGETLB,
        /** The program's memfd has {@code F_SEAL_SHRINK}. */
        SEALED,
        /** A thread handles the program's userfaults. */
        HANDLER,
        ASYNC,
        /** The program has the setting {@code pool=}: its hugetlb pool is too small, or has only surplus pages. */
        POOL,
        DISK,
        /** The program swaps to a zram that has a backing device ({@code swap=zram-backed}). */
        BACKED,
        LARGE_FOLIOS,
        PMD,
        FILES,
        /** The program stores few different values, so that KSM can merge. */
        FEW_VALUES,

        GUEST,
        /** The program has a mapping of 4 GiB, which owns whole page tables. */
        WIDE;

        /** The caller adds the conditions that depend on more than the setup, such as {@link #FILES}. */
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
     * {@code unchecked+files:6 pmd:2 1} means 6 if the first two conditions hold, else 2 if {@code pmd} does, else 1.
     */
    public record Weight(List<Case> cases) {
        public record Case(List<Condition> conditions, int weight) {}

        static Weight parse(String text) {
            List<Case> cases = new ArrayList<>();
            for (String word : words(text)) {
                String[] parts = word.split("[+:]");
                List<Condition> conditions = Stream.of(parts)
                        .limit(parts.length - 1)
                        .map(name -> Condition.valueOf(constantName(name)))
                        .toList();
                cases.add(new Case(conditions, Integer.parseInt(parts[parts.length - 1])));
            }
            return new Weight(cases);
        }

        public int forConditions(Set<Condition> metConditions) {
            for (Case candidate : cases) {
                if (metConditions.containsAll(candidate.conditions())) {
                    return candidate.weight();
                }
            }
            return 0;
        }
    }

    /** @throws IllegalArgumentException for an unknown call, flag or condition, or a wrong number of columns */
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

    private static String constantName(String word) {
        return word.toUpperCase(Locale.ROOT).replace('-', '_');
    }
}
