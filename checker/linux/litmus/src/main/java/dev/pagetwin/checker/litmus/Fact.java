package dev.pagetwin.checker.litmus;

import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Errno;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Names a fact: {@code 5:tag} is the tag that the fifth call reads, and has the {@code call} 4. A {@link RunOutcome}
 * has its values, one for each page or granule.
 */
public record Fact(int call, String name) {
    enum Type {
        /** What the call returns, or the name of an error. */
        RESULT("0.." + Arg.PAGES.max(), "0"),
        SIGNAL(String.join(",", RunOutcome.SIGNALS), RunOutcome.signalName(Observation.Fault.NONE)),
        /** The byte that fills a granule. The highest value, {@code TORN}, stands for a mix of bytes or hwpoison. */
        DATA("0.." + Content.TORN),
        TAG("0.." + Arg.TAG.max()),
        /** A NUMA node. */
        NODE("0,1", "0"),
        /** How many users a page or a swap slot has. */
        USER_COUNT("0.." + Arg.PAGES.max(), "0"),
        /** A folio's order. With 4K pages, order 18 is 1 GB. */
        ORDER("0..18"),
        /** A cost or a counter, such as the number of page faults. */
        MEASURE("a number"),
        FLAG(RunOutcome.YES + "," + RunOutcome.NO);

        /** A list such as {@code 0,1} or {@code 0..18}; for {@link #MEASURE}, a description. */
        private final String range;

        /** A table omits a fact that always has this value, unless the test asks for the fact. */
        private final String usual;

        /** A type of which every value is worth printing. */
        Type(String range) {
            this(range, RunOutcome.NOTHING);
        }

        Type(String range, String usual) {
            this.range = range;
            this.usual = usual;
        }

        boolean isNumeric() {
            return this != SIGNAL && this != FLAG;
        }

        boolean allows(List<String> values) {
            if (this == MEASURE) {
                return values.stream().allMatch(Fact::isNumber);
            }
            Set<String> possible = Set.copyOf(Ranges.expand(range));
            return values.stream()
                    .allMatch(value -> possible.contains(value) || (this == RESULT && Errno.isName(value)));
        }

        String expected() {
            return this == RESULT ? range + " or an error such as EINVAL" : range;
        }
    }

    public static Set<Fact> allIn(Collection<RunOutcome> outcomes) {
        Set<Fact> facts = new LinkedHashSet<>();
        for (RunOutcome outcome : outcomes) {
            for (int call = 0; call < outcome.factsByCall().size(); call++) {
                for (String name : outcome.factsByCall().get(call).keySet()) {
                    facts.add(new Fact(call, name));
                }
            }
        }
        return facts;
    }

    static boolean isNumber(String value) {
        return value.matches("-?\\d{1,18}");
    }

    public boolean isUnknownIn(Collection<RunOutcome> outcomes) {
        return outcomes.stream().anyMatch(outcome -> valuesIn(outcome).contains(RunOutcome.UNKNOWN));
    }

    boolean isWhollyUnknownIn(RunOutcome outcome) {
        return isAlways(RunOutcome.UNKNOWN, outcome);
    }

    /** Whether this is the data or tag of an access that has faulted on this page or granule. */
    boolean isUnreadIn(RunOutcome outcome, int page) {
        return (type() == Type.DATA || type() == Type.TAG)
                && valueIn(outcome, page).equals(RunOutcome.NOTHING);
    }

    /** For a result, {@link RunOutcome#NOTHING} stands for any other error. */
    boolean canBe(String value) {
        boolean isCount = isNumber(value) && !value.startsWith("-");
        boolean isNothing = value.equals(RunOutcome.NOTHING);
        return switch (type()) {
            case RESULT -> isCount || isNothing || Errno.isName(value);
            case USER_COUNT -> isCount;
            case MEASURE -> isCount || (isNumber(value) && CallMeasure.canBeNegative(name));
            case DATA, TAG, NODE, ORDER -> isNothing || type().allows(List.of(value));
            case SIGNAL, FLAG -> type().allows(List.of(value));
        };
    }

    Type type() {
        return switch (name) {
            case RunOutcome.RESULT -> Type.RESULT;
            case RunOutcome.SIGNAL -> Type.SIGNAL;
            case "data" -> Type.DATA;
            case "tag" -> Type.TAG;
            case "node" -> Type.NODE;
            case "mapcount", RunOutcome.SWAP_COUNT -> Type.USER_COUNT;
            case RunOutcome.ORDER -> Type.ORDER;
            default -> CallMeasure.named(name) == null ? Type.FLAG : Type.MEASURE;
        };
    }

    /** This fact's value for each page or granule, or one value if all are equal. */
    public List<String> valuesIn(RunOutcome outcome) {
        return outcome.values(call, name);
    }

    boolean isIn(RunOutcome outcome) {
        return outcome.factsByCall().get(call).containsKey(name);
    }

    /** A single value applies to every page. */
    String valueIn(RunOutcome outcome, int page) {
        List<String> values = valuesIn(outcome);
        return values.get(page % values.size());
    }

    public boolean variesAmong(Collection<RunOutcome> outcomes) {
        return outcomes.stream().map(this::valuesIn).distinct().count() > 1;
    }

    /** Whether this fact is not worth printing for an outcome: it is absent or unknown, or has its usual value. */
    public boolean isUsualIn(RunOutcome outcome) {
        return isAlways(RunOutcome.NOTHING, outcome)
                || isAlways(RunOutcome.UNKNOWN, outcome)
                || isAlways(type().usual, outcome);
    }

    /**
     * The fact and its value in the syntax of a test's assertions: {@code tag=1..4}, or {@code !dirty} for a clear bit.
     */
    public String textIn(RunOutcome outcome) {
        if (isAlways(RunOutcome.YES, outcome)) {
            return name;
        }
        return isAlways(RunOutcome.NO, outcome) ? "!" + name : name + "=" + Ranges.text(valuesIn(outcome));
    }

    private boolean isAlways(String value, RunOutcome outcome) {
        return valuesIn(outcome).equals(List.of(value));
    }
}
