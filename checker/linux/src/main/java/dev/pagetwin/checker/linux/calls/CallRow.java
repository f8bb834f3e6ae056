package dev.pagetwin.checker.linux.calls;

import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import dev.pagetwin.spec.syscall.CallType;
import dev.pagetwin.spec.syscall.Content;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * One row of {@code calls.txt}.
 *
 * @param type gives the arguments, the rule and the limits in races
 * @param manPage such as {@code madvise(2)}; empty if there is none
 * @param weight how often the call is drawn; slow calls are rare
 * @param family calls that work on the same state, of which a program stresses one; may be empty
 * @param trait its name in the signature of a failure, which calls with the same effect share
 * @param simpler the call that the shrinker tries in its place, or the call itself
 */
public record CallRow(
        CallType type,
        String manPage,
        Weight weight,

        Set<Flag> flags,
        String family,
        String trait,
        CallType simpler,
        String meaning) {
    /** How search, shrinker and reproducer treat a call. */
    public enum Flag {
        /** Swarm testing never leaves it out. */
        ALWAYS,
        /** Only one program in eight may draw it. */
        RARE,
        /** Strategies seldom choose it, and the shrinker drops it first. */
        SLOW,
        /** It is no trait of a failure. */
        ORDINARY,
        /** It discards the state of its pages. */
        DESTRUCTIVE,
        /** It contends for a page or a page table, so it often gets a part in a race. */
        CONTENDS,
        /** It undoes another call, so it often gets a whole VMA. */
        UNDOES,
        /** Its pages may be shared afterwards. */
        SHARES,

        /** It reads a counter, changes a setting for the executor, or allocates in a driver. So no failure is injected. */
        NO_INJECTION,
        /** No page state shows its effect, so breadth-first search remembers that it was made. */
        UNOBSERVABLE,
        /** It works on all of the machine's memory. So what it counts and costs depends on where the boot has put things. */
        MACHINE_WIDE,
        /** Which pages it takes depends on that too, so only its result is compared with the base. */
        NOT_COMPARED,
        READS_DATA,
        READS_TAGS
    }

    /** A property of a program, on which a weight can depend. */
    public enum Condition {
        UNCHECKED,
        HUGETLB,
        SEALED,
        HANDLER,
        /** Write protection is asynchronous. */
        ASYNC,
        POOL,
        DISK,
        /** Its zram has a backing device. */
        BACKED,
        LARGE_FOLIOS,
        PMD,
        /** It maps the file. */
        FILES,
        /** It stores few different values, so that KSM can merge. */
        FEW_VALUES,

        /** Its processes have KVM guests. {@link #of} leaves this to its caller. */
        GUEST,
        WIDE;

        /** Those that hold in a program with this setup and these properties. */
        public static Set<Condition> of(Call setup, int pmdOrder, boolean files, boolean fewValues, boolean wide) {
            Set<Condition> conditions = EnumSet.allOf(Condition.class);
            conditions.removeIf(condition -> !switch (condition) {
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
            });
            return conditions;
        }
    }

    /** Written like {@code unchecked+files:6 pmd:2 1}: the first case whose conditions hold applies, or else 0. */
    public record Weight(List<Map.Entry<List<Condition>, Integer>> cases) {
        static Weight parse(String text) {
            List<Map.Entry<List<Condition>, Integer>> cases = new ArrayList<>();
            for (String word : words(text)) {
                String[] parts = word.split("[+:]");
                List<Condition> conditions = Stream.of(parts)
                        .limit(parts.length - 1)
                        .map(name -> Condition.valueOf(constant(name)))
                        .toList();
                cases.add(Map.entry(conditions, Integer.parseInt(parts[parts.length - 1])));
            }
            return new Weight(cases);
        }

        public int in(Set<Condition> program) {
            for (Map.Entry<List<Condition>, Integer> one : cases) {
                if (program.containsAll(one.getKey())) {
                    return one.getValue();
                }
            }
            return 0;
        }
    }

    /** Throws {@link IllegalArgumentException} for an unknown call, flag or condition. */
    static CallRow parse(List<String> columns) {
        if (columns.size() != 5) {
            throw new IllegalArgumentException("found " + columns.size() + " columns, expected 5");
        }
        String name = columns.get(0);
        Set<Flag> flags = EnumSet.noneOf(Flag.class);
        Map<String, String> options = new HashMap<>();
        for (String word : words(columns.get(3))) {
            if (word.matches("(family|trait|simpler)=.+")) {
                options.put(word.split("=")[0], word.split("=")[1]);
            } else {
                flags.add(Flag.valueOf(constant(word)));
            }
        }
        return new CallRow(
                CallType.named(name),
                columns.get(1),
                Weight.parse(columns.get(2)),
                flags,
                options.getOrDefault("family", ""),
                options.getOrDefault("trait", name),
                CallType.named(options.getOrDefault("simpler", name)),
                columns.get(4));
    }

    /** Whether the call is an access that reports this field of a granule. */
    public boolean reads(Content.Field field) {
        boolean readsFile = type.access() && type.takes(Arg.OFF) && !type.takes(Arg.DATA);
        return field == Content.Field.TAG ? has(Flag.READS_TAGS) : has(Flag.READS_DATA) || readsFile;
    }

    public boolean has(Flag flag) {
        return flags.contains(flag);
    }

    private static List<String> words(String text) {
        return text.isEmpty() ? List.of() : List.of(text.split(" +"));
    }

    private static String constant(String word) {
        return word.toUpperCase(Locale.ROOT).replace('-', '_');
    }
}
