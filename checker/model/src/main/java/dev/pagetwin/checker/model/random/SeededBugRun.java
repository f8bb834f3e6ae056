package dev.pagetwin.checker.model.random;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.cex.CexException;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.spec.op.Op;
import dev.pagetwin.spec.preset.Preset;
import dev.pagetwin.spec.preset.Presets;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A counterexample's steps. Some design once went wrong there, so the search explores the states around them. */
public record SeededBugRun(Preset preset, List<Op> ops) {
    /** If the counterexample's preset is unknown, every operation is allowed. */
    public static SeededBugRun fromCounterexample(Counterexample cex) {
        Preset named = Presets.named(cex.preset());
        Preset preset = named == null
                ? Preset.withAllOperations(cex.preset(), cex.title(), cex.bounds())
                : named.withBounds(cex.bounds());
        return new SeededBugRun(preset, cex.allOps());
    }

    /** The run of each seeded bug, in the order of {@link SeededBugs#ALL}. */
    public static List<SeededBugRun> committed() {
        return Committed.ALL;
    }

    /** A holder class, so that the files are read on first use. */
    private static final class Committed {
        static final List<SeededBugRun> ALL = read();

        private static List<SeededBugRun> read() {
            List<SeededBugRun> bugRuns = new ArrayList<>();
            for (SeededBug bug : SeededBugs.ALL) {
                Path file =
                        Counterexamples.bundled().resolve(bug.category()).resolve(bug.id() + Counterexamples.EXTENSION);
                try {
                    bugRuns.add(fromCounterexample(Counterexamples.load(file)));
                } catch (IOException | CexException e) {
                    throw new IllegalStateException("cannot read " + file, e);
                }
            }
            return List.copyOf(bugRuns);
        }
    }
}
