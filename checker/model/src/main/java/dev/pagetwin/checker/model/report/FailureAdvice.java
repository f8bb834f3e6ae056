package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.design.SuiteDesigns;
import dev.pagetwin.checker.model.guard.ThrowSite;
import dev.pagetwin.checker.model.twin.Design;
import dev.pagetwin.checker.model.twin.Divergence;
import dev.pagetwin.checker.model.twin.FailureClass;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.op.compound.Raced;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The lines of a failure's report that tell the reader where to look, and how to replay the failure. */
public final class FailureAdvice {
    private FailureAdvice() {}

    /** The replay command has absolute paths, so that it works in any directory. */
    public static List<String> nextStepLines(Counterexample cex, Design design, Path file) {
        List<String> lines = new ArrayList<>(relatedFiles(cex, design));
        // A replay command needs arguments that load the design, unless the design is built in or a seeded bug.
        if (!ReplayCommands.loadArguments(design).isEmpty()) {
            lines.add(replayLine(cex, design, file));
            // LockstepContract is a base class for tests, which replays the files in src/test/counterexamples.
            lines.add("to keep it as a test: copy it to src/test/counterexamples, and extend LockstepContract");
        } else if (isSeededBug(cex) || hasKnownBug(design)) {
            // The failure is expected, so it is not worth keeping as a test.
            lines.add(replayLine(cex, design, file));
        } else if (Designs.isBuiltIn(design)) {
            lines.add(replayLine(cex, design, file));
            lines.add("to keep it as a test: copy it to counterexamples/fixed");
        }
        return lines;
    }

    public static String replayLine(Counterexample cex, Design design, Path file) {
        String absolutePath = file.toAbsolutePath().normalize().toString();
        return "to replay: " + ReplayCommands.forCexFile(cex, design, absolutePath);
    }

    /** Empty for a seeded bug, whose place is known, and for a design in C, which reports the places itself. */
    public static List<String> placesToLookAt(Counterexample cex, RecordedRun recording, Design design) {
        Divergence failure = cex.divergence();
        if (Designs.isBuiltIn(design)) {
            return isSeededBug(cex) ? List.of() : placesInImplementation(cex, design);
        }
        return design.probe().tracesCalls() ? placesInHooks(failure, recording, design) : List.of();
    }

    private static List<String> placesInImplementation(Counterexample cex, Design design) {
        List<String> lines = new ArrayList<>(thrownAt(cex.divergence()));
        lines.addAll(LastStepClasses.lines(cex, design));
        return lines;
    }

    private static List<String> placesInHooks(Divergence failure, RecordedRun recording, Design design) {
        ThrowSite site = failure.throwSite();
        if (site != null && site.inDesign()) {
            return thrownAt(failure);
        }
        List<String> lines = new ArrayList<>();
        if (failure.failure() == FailureClass.CRASH) {
            lines.add("no line of the design has thrown: also check what its hooks return");
        }
        lines.addAll(new DesignEvidence(failure, recording, design.probe()).lines());
        return lines;
    }

    private static boolean isSeededBug(Counterexample cex) {
        return cex.bug() != null;
    }

    private static Class<?> lastOperation(Counterexample cex) {
        Op last = cex.ops().getLast();
        return Raced.withoutRace(last).getClass();
    }

    public static List<String> relatedFiles(Counterexample cex, Design design) {
        if (isSeededBug(cex) || !Designs.isBuiltIn(design)) {
            return List.of();
        }
        List<String> lines = new ArrayList<>();
        lines.add("the rule of step " + cex.ops().size() + ": " + specificationFile(lastOperation(cex)));
        if (hasKnownBug(design)) {
            lines.add(design.name() + " models a published design with known bugs; see pagetwin list bugs");
        } else if (SuiteDesigns.contains(design)) {
            lines.add(design.name() + " is a design with which pagetwin tests impl, so look there first");
        }
        return lines;
    }

    private static List<String> thrownAt(Divergence divergence) {
        ThrowSite site = divergence.throwSite();
        if (site == null) {
            return List.of();
        }
        return List.of((site.isEndlessLoop() ? "stopped at " : "thrown at ") + site.location());
    }

    /** Whether the design models a published patch with known bugs. */
    private static boolean hasKnownBug(Design design) {
        return Designs.ALL.contains(design) && SeededBugs.ALL.stream().anyMatch(bug -> bug.design() == design);
    }

    /** Relative to the top of the source tree. */
    public static String specificationFile(Class<?> operation) {
        return "spec/src/main/java/" + operation.getNestHost().getName().replace('.', '/') + ".java";
    }
}
