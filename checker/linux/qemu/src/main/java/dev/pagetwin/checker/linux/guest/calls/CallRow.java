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
 * One row of {@code calls.txt}, which says how the tools treat one type of call: how often the random generator draws
 * it, what the shrinker may replace it with, and how it is documented. A row has five columns:
 *
 * <pre>
 * name | man page | weight | flags and options | meaning
 * </pre>
 *
 * @param type the call in the specification, which defines its arguments and its effect
 * @param manPage such as {@code madvise(2)}; empty if there is none
 * @param weight how often the call is drawn; slow calls are rare
 * @param family the name of a group of calls that work on the same state, or empty. Each random program stresses one
 *     family
 * @param nameInSignature the call's name in the signature by which equal failures are recognised. Calls with the same
 *     effect share a name, through the option {@code as=}
 * @param simpler the call that the shrinker tries in its place, or the call itself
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

    /** How search, shrinker and reproducer treat a call. */
    public enum Flag {
        /**
         * Every random program may draw the call. Other calls are turned off at random for each program (swarm
         * testing).
         */
        ALWAYS,
        /** Only one program in eight may draw the call. */
        RARE,
        /** Strategies seldom choose the call, and the shrinker drops it first. */
        SLOW,
        /** The call is so common that a baseline of known failures never lists it as a prerequisite of a failure. */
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
         * No failure is injected into the call, because it reads a counter, changes a setting for the executor, or
         * allocates in a driver.
         */
        NO_INJECTION,
        /** No page state shows the call's effect, so the search remembers that it was made. */
        UNOBSERVABLE,
        /**
         * The call works on all of the machine's memory. Its effect on the counters, and its cost, therefore vary with
         * the physical layout of memory after each boot.
         */
        MACHINE_WIDE,
        /**
         * The pages that the call picks vary from boot to boot. So only its return value is compared with the unpatched
         * kernel.
         */
        NOT_COMPARED
    }

    /** A property of a program, on which a weight can depend. {@link #of} shows the setup argument behind each. */
    public enum Condition {
        UNCHECKED,
        HUGETLB,
        SEALED,
        HANDLER,
        /** Write protection is asynchronous. */
        ASYNC,
        POOL,
        DISK,
        /** The program's zram has a backing device. */
        BACKED,
        LARGE_FOLIOS,
        PMD,
        /** The program maps the file. */
        FILES,
        /** The program stores few different values, so that KSM can merge. */
        FEW_VALUES,

        /** The program's processes have KVM guests. {@link #of} leaves this to its caller. */
        GUEST,
        WIDE;

        /** Returns the conditions that hold in a program with this setup and these properties. */
        public static Set<Condition> of(Call setup, int pmdOrder, boolean files, boolean fewValues, boolean wide) {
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
                    case FILES -> files;
                    case FEW_VALUES -> fewValues;

                    case WIDE -> wide;
                    case GUEST -> false;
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
