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
 * Selects the steps and objects of a failing run that a report shows. A run may have thousands of steps and pages, of
 * which only a few have to do with the failure. An object is named by its <em>symbol</em>, such as {@code p0}.
 *
 * @param suspectSymbols the symbols of the objects that the failure is about: virtual pages ({@code v0}), page frames
 *     ({@code p0}), swap slots ({@code s0}) and file offsets ({@code o0})
 * @param steps the numbers of the steps to show, in order
 */
public record ReportFocus(List<String> suspectSymbols, List<Integer> steps) {
    /** A run of up to this many steps is shown whole. */
    private static final int SHORT_RUN = 40;

    /** How many steps at the end of a longer run are always shown. */
    private static final int LAST_STEPS = 4;

    /** How many steps are shown for each suspect symbol. */
    private static final int STEPS_PER_SUSPECT = 7;

    private static final int MAX_SUSPECTS = 4;

    /**
     * A number that follows an opening bracket or brace, '=', ':' or ','. It matches the 37 in {@code saved[37]} and in
     * {@code Entry(slot=37)}.
     */
    private static final Pattern NUMBER_IN_KEY = Pattern.compile("(?<=[\\[{=:,])[0-9]+\\b");

    private static final Pattern NUMBER = Pattern.compile("\\b[0-9]+\\b");

    /** All steps of a run. */
    static ReportFocus ofAllSteps(int steps) {
        return new ReportFocus(/* suspectSymbols= */ List.of(), numbersUpTo(steps));
    }

    private static List<Integer> numbersUpTo(int lastStep) {
        return IntStream.rangeClosed(1, lastStep).boxed().toList();
    }

    /**
     * Selects what to show of a failure. The suspects are the objects in which specification and implementation differ.
     * Only the first {@value #MAX_SUSPECTS} suspects are kept. A short run is shown whole.
     *
     * <p>In a long run, the objects that the last step touches are suspects too. The report shows the last few steps of
     * the run, and for each suspect the last few steps that touch it.
     *
     * @param design the implementation under test
     * @param ops the steps of the run
     */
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

    /** The symbols of the objects in which specification and implementation differ. */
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
     * Guesses a symbol for each numeric key in a value. This is meant for leaks, which a design describes in terms of
     * its own data structures, for example as {@code saved[37]}. Most designs store tags by swap slot, so the guess is
     * {@code s37}. For a design that saves tags at unmap, and so stores them by address, the guess is {@code v37}.
     */
    private static List<String> guessSymbolsFromKeys(String value, Bounds bounds) {
        String prefix = bounds.profile().save() == Profile.SaveAt.UNMAP ? "v" : "s";
        return NUMBER_IN_KEY
                .matcher(value)
                .results()
                .map(key -> prefix + key.group())
                .toList();
    }

    /** The numbers of the last few steps of the run, and of the last few steps that touch each suspect, in order. */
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

    /**
     * The symbols of the objects that each step touches. A step's arguments do not name them all: for example,
     * {@code reclaim.writeback} names a page but not its slot. So if the design's calls can be traced, as those of a
     * user's design can, the run is replayed to find more symbols in the arguments of these calls.
     */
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

    /**
     * The symbols among the arguments of each <em>hook</em> (a method of the design that the kernel calls) and of each
     * <em>service</em> (a kernel function that a hook calls).
     */
    private static List<String> symbolsInCalls(TracedStep calls) {
        List<String> symbols = new ArrayList<>();
        for (TracedCall hook : calls.hooks()) {
            symbols.addAll(hook.operands().symbols());
            hook.services().forEach(service -> symbols.addAll(service.operands().symbols()));
        }
        return symbols;
    }

    /** The symbols of the pages, addresses and slots among the arguments of a step. */
    private static Set<String> symbolsOf(Op op) {
        Set<String> symbols = new LinkedHashSet<>(ObjectSymbols.ofValue(OpText.ids(op)));
        // A step may include a racing access by another CPU. The address of that access counts too.
        PteRace race = Raced.accessDuring(op);
        if (race != null) {
            symbols.add(race.va().symbol());
        }
        return symbols;
    }

    /**
     * Whether a changed field of the design seems to concern a slot or address of the failure. That is a guess from the
     * numbers in the design's own keys and values: {@code saved[37]} may concern {@code s37} or {@code v37}.
     */
    boolean seemsToMentionSuspect(FieldChange change) {
        return NUMBER.matcher(change.text())
                .results()
                .anyMatch(number ->
                        suspectSymbols.contains("s" + number.group()) || suspectSymbols.contains("v" + number.group()));
    }

    /** Whether any of these symbols names an object that the failure is about. */
    public boolean isAbout(Collection<String> symbols) {
        return symbols.stream().anyMatch(suspectSymbols::contains);
    }
}
