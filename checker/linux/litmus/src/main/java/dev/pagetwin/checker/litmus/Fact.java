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
 * Names one thing that a call of a litmus test shows, such as its result, the tag that it read, or a bit of a PTE. A
 * test writes it as {@code 5:tag}. The fact's values are in a {@link RunOutcome}, which is the outcome of one run.
 *
 * @param call the index of the call, from 0
 */
public record Fact(int call, String name) {
    /** The values that a fact can have. Each constant gives the possible values, and then the usual value. */
    enum Type {
        RESULT("0.." + Arg.PAGES.max(), "0"),
        SIGNAL(String.join(",", RunOutcome.SIGNALS), RunOutcome.SIGNALS.get(Observation.Fault.NONE.ordinal())),
        DATA("0.." + Content.TORN, RunOutcome.NOTHING),
        TAG("0.." + Arg.TAG.max(), RunOutcome.NOTHING),
        NODE("0,1", "0"),
        MAPCOUNT("0.." + Arg.PAGES.max(), "0"),
        ORDER("0..18", RunOutcome.NOTHING),
        MEASURE("a number", RunOutcome.NOTHING),
        FLAG(RunOutcome.YES + "," + RunOutcome.NO, RunOutcome.NOTHING);

        /** The possible values, in the syntax of {@link Ranges}. */
        private final String range;

        /** The unremarkable value, which a table does not print if all outcomes have it. */
        private final String usual;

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
            return values.stream().allMatch(value -> possible.contains(value) || this == RESULT && Errno.isName(value));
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

    /** Whether this fact is unknown for at least one page in at least one of the outcomes. */
    public boolean isUnknownIn(Collection<RunOutcome> outcomes) {
        return outcomes.stream().anyMatch(outcome -> valuesIn(outcome).contains(RunOutcome.UNKNOWN));
    }

    /** Whether this fact is unknown for every page of an outcome. */
    boolean isWhollyUnknownIn(RunOutcome outcome) {
        return isAlways(RunOutcome.UNKNOWN, outcome);
    }

    Type type() {
        return switch (name) {
            case RunOutcome.RESULT -> Type.RESULT;
            case RunOutcome.SIGNAL -> Type.SIGNAL;
            case "data" -> Type.DATA;
            case "tag" -> Type.TAG;
            case "node" -> Type.NODE;
            case "mapcount", RunOutcome.SWAP_COUNT -> Type.MAPCOUNT;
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

    /** The value for one page or granule. A single value stands for all. */
    String valueIn(RunOutcome outcome, int page) {
        List<String> values = valuesIn(outcome);
        // The remainder makes a single value, or any shorter list, repeat.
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

    /** The fact as a claim would state it, such as {@code !cont} or {@code tag=1..4}. */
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
