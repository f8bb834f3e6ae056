package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.cex.OpText;
import dev.pagetwin.checker.model.code.CallTracer;
import dev.pagetwin.checker.model.code.FieldChange;
import dev.pagetwin.checker.model.code.TracedCall;
import dev.pagetwin.checker.model.code.TracedStep;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Difference;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.text.ObjectSymbols;
import dev.pagetwin.spec.Bounds;
import dev.pagetwin.spec.Profile;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.PteRace;
import dev.pagetwin.spec.op.compound.Raced;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The few steps and objects of a failing run that a report shows. The suspects are the objects that the failure is
 * about, by symbols such as {@code v0} (address), {@code p0} (frame), {@code s0} (slot) and {@code o0} (file offset).
 */
public record ReportFocus(List<String> suspectSymbols, List<Integer> steps) {
    /** A run of up to this many steps is shown whole. */
    private static final int SHORT_RUN = 40;

    /** How many steps at the end of a longer run are always shown. */
    private static final int LAST_STEPS = 4;

    private static final int STEPS_PER_SUSPECT = 7;

    private static final int MAX_SUSPECTS = 4;

    /** Matches the 37 in {@code saved[37]} and in {@code Entry(slot=37)}. */
    private static final Pattern NUMBER_IN_KEY = Pattern.compile("(?<=[\\[{=:,])[0-9]+\\b");

    private static final Pattern NUMBER = Pattern.compile("\\b[0-9]+\\b");

    static ReportFocus ofAllSteps(int steps) {
        return new ReportFocus(/* suspectSymbols= */ List.of(), numbersUpTo(steps));
    }

    private static List<Integer> numbersUpTo(int lastStep) {
        return IntStream.rangeClosed(1, lastStep).boxed().toList();
    }

    /** The suspects are the objects that differ, and in a long run also those that the last step touches. */
    static ReportFocus ofFailure(Bounds bounds, Design design, List<Op> ops, Divergence failure) {
        Set<String> suspects = symbolsInDifferences(failure, bounds);
        if (ops.size() <= SHORT_RUN) {
            return new ReportFocus(firstFew(suspects), numbersUpTo(ops.size()));
        }
        List<Set<String>> symbolsByStep = symbolsByStep(bounds, design, ops);
        Set<String> symbolsOfLastStep = symbolsByStep.get(ops.size() - 1);
        suspects.addAll(symbolsOfLastStep);
        List<String> shownSuspects = firstFew(suspects);
        return new ReportFocus(shownSuspects, selectStepsOfLongRun(shownSuspects, symbolsByStep));
    }

    private static List<String> firstFew(Set<String> suspects) {
        return suspects.stream().limit(MAX_SUSPECTS).toList();
    }

    private static Set<String> symbolsInDifferences(Divergence failure, Bounds bounds) {
        Set<String> symbols = new LinkedHashSet<>();
        for (Difference difference : failure.differences()) {
            symbols.addAll(difference.symbols());
            String implValue = difference.impl();
            symbols.addAll(guessSymbolsFromKeys(implValue, bounds));
        }
        return symbols;
    }

    /**
     * A design describes a leak in its own terms, as {@code saved[37]}. That is taken for {@code s37}, or for
     * {@code v37} if the design saves tags at unmap, and so by address.
     */
    private static List<String> guessSymbolsFromKeys(String value, Bounds bounds) {
        String prefix = bounds.profile().save() == Profile.SaveAt.UNMAP ? "v" : "s";
        return NUMBER_IN_KEY
                .matcher(value)
                .results()
                .map(key -> prefix + key.group())
                .toList();
    }

    private static List<Integer> selectStepsOfLongRun(List<String> suspects, List<Set<String>> symbolsByStep) {
        int lastStep = symbolsByStep.size();
        Set<Integer> steps = new TreeSet<>();
        stepsBackwardsFrom(lastStep).limit(LAST_STEPS).forEach(steps::add);
        for (String suspect : suspects) {
            stepsBackwardsFrom(lastStep)
                    .filter(step -> symbolsByStep.get(step - 1).contains(suspect))
                    .limit(STEPS_PER_SUSPECT)
                    .forEach(steps::add);
        }
        return List.copyOf(steps);
    }

    private static IntStream stepsBackwardsFrom(int lastStep) {
        return IntStream.iterate(lastStep, step -> step > 0, step -> step - 1);
    }

    /** A step's arguments do not name all that it touches, so a design's traced calls supply further symbols. */
    private static List<Set<String>> symbolsByStep(Bounds bounds, Design design, List<Op> ops) {
        boolean canTraceCalls = design.probe().tracesCalls();
        if (!canTraceCalls) {
            return ops.stream().map(ReportFocus::symbolsOf).toList();
        }
        TracedTwin replay = new TracedTwin(bounds, design, Compare.RESULTS);
        List<Set<String>> symbolsByStep = new ArrayList<>();
        for (Op op : ops) {
            Set<String> symbols = symbolsOf(op);
            symbols.addAll(symbolsInCalls(replay.stepImplementationOnly(op, CallTracer.Level.CALLS)));
            symbolsByStep.add(symbols);
        }
        return symbolsByStep;
    }

    private static List<String> symbolsInCalls(TracedStep calls) {
        List<String> symbols = new ArrayList<>();
        for (TracedCall hook : calls.hooks()) {
            symbols.addAll(hook.operands().symbols());
            hook.services().forEach(service -> symbols.addAll(service.operands().symbols()));
        }
        return symbols;
    }

    private static Set<String> symbolsOf(Op op) {
        Set<String> symbols = new LinkedHashSet<>(ObjectSymbols.ofValue(OpText.ids(op)));
        PteRace race = Raced.accessDuring(op);
        if (race != null) {
            symbols.add(race.va().symbol());
        }
        return symbols;
    }

    /**
     * A guess from the numbers in the design's own keys and values: {@code saved[37]} may concern {@code s37} or
     * {@code v37}.
     */
    boolean seemsToMentionSuspect(FieldChange change) {
        return NUMBER.matcher(change.text())
                .results()
                .anyMatch(number ->
                        suspectSymbols.contains("s" + number.group()) || suspectSymbols.contains("v" + number.group()));
    }

    public boolean isAbout(Collection<String> symbols) {
        return symbols.stream().anyMatch(suspectSymbols::contains);
    }
}
