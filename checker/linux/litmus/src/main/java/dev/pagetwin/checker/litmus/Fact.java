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
 * Names one thing that a call reports in a litmus test (a short program of system calls). Examples are the call's
 * result, the tag that it has read, or a bit of a PTE. A test writes {@code 5:tag} for the tag that its fifth call
 * reads.
 *
 * <p>A fact holds no value itself. The values are in a {@link RunOutcome}, which has everything that one run has
 * reported. There a fact has a value for each page that the call covers, or for each granule (16 bytes with one tag).
 *
 * @param call the index of the call, from 0. So it is 4 for {@code 5:tag}
 */
public record Fact(int call, String name) {
    /** The kinds of fact. Each constant gives its {@link #range}, and its {@link #usual} value if it has one. */
    enum Type {
        /** What the call returns. It may also be the name of an error. */
        RESULT("0.." + Arg.PAGES.max(), "0"),
        SIGNAL(String.join(",", RunOutcome.SIGNALS), RunOutcome.signalName(Observation.Fault.NONE)),
        /** The byte that fills a granule. The highest value, {@code TORN}, stands for a mix of bytes or hwpoison. */
        DATA("0.." + Content.TORN),
        TAG("0.." + Arg.TAG.max()),
        /** A NUMA node. */
        NODE("0,1", "0"),
        /** How many users a page or a swap slot has. */
        USER_COUNT("0.." + Arg.PAGES.max(), "0"),
        /** The order of a folio: it has 2 to the power of this many pages. With 4K pages, order 18 is 1 GB. */
        ORDER("0..18"),
        /** A cost or a counter, such as the number of page faults. */
        MEASURE("a number"),
        FLAG(RunOutcome.YES + "," + RunOutcome.NO);

        /** The possible values, as a list such as {@code 0,1} or {@code 0..18}. For {@link #MEASURE}, a description. */
        private final String range;

        /** The unremarkable value. A table omits a fact that always has it, unless the test asks for the fact. */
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

        /** The possible values, for an error message. */
        String expected() {
            return this == RESULT ? range + " or an error such as EINVAL" : range;
        }
    }

    /** All facts that occur in the outcomes. The facts of a call keep their order. */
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

    /**
     * Whether this fact is unknown for at least one page in at least one of the outcomes. A value is unknown if the
     * kernel does not report it, or pagetwin's model cannot tell it.
     */
    public boolean isUnknownIn(Collection<RunOutcome> outcomes) {
        return outcomes.stream().anyMatch(outcome -> valuesIn(outcome).contains(RunOutcome.UNKNOWN));
    }

    /** Whether this fact is unknown for every page of an outcome. */
    boolean isWhollyUnknownIn(RunOutcome outcome) {
        return isAlways(RunOutcome.UNKNOWN, outcome);
    }

    /** Whether this is the data or tag of an access that has faulted on this page or granule. */
    boolean isUnreadIn(RunOutcome outcome, int page) {
        return (type() == Type.DATA || type() == Type.TAG)
                && valueIn(outcome, page).equals(RunOutcome.NOTHING);
    }

    /** Whether an outcome can have this value. For a result, {@link RunOutcome#NOTHING} stands for any other error. */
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

    /** The value for one page or granule. If the fact has a single value, that value applies to every page. */
    String valueIn(RunOutcome outcome, int page) {
        List<String> values = valuesIn(outcome);
        // The list starts over at its end. For a single value, the index is thus always 0.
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
