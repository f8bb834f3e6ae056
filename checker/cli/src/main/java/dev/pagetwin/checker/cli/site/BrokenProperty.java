package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.common.host.Directories;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import dev.pagetwin.spec.invariant.Invariants;
import dev.pagetwin.spec.invariant.Liveness;
import dev.pagetwin.spec.monitor.Monitors;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A property that pagetwin checks, together with a counterexample that breaks the property. The specification's web
 * site ({@link SpecSite}) lists these pairs. There are three kinds of property:
 * <ul>
 *   <li>an invariant holds in every state or step;
 *   <li>a monitor checks the order of the stores and flushes within one step;
 *   <li>a progress property says that work can finish, or that memory can be freed.
 * </ul>
 *
 * @param sentence the property in words
 * @param cex the counterexample, which comes from a seeded bug: a mistake that was planted on purpose
 */
record BrokenProperty(String name, String sentence, Counterexample cex) {
    /** The clearest counterexample breaks the fewest other properties, and then has the fewest steps. */
    private static final Comparator<Counterexample> CLEAREST = Comparator.<Counterexample>comparingInt(
                    // broken() lists the names of the properties that the failing step violates.
                    cex -> cex.divergence().broken().size())
            .thenComparingInt(cex -> cex.steps().size());

    /** All properties of the model, under a heading for each kind. */
    static Map<String, List<BrokenProperty>> byKind() {
        Map<String, Counterexample> files = counterexamplesOfSeededBugs();
        Map<String, List<BrokenProperty>> kinds = new LinkedHashMap<>();
        kinds.put(
                "invariants of every state or step",
                Invariants.ALL.stream()
                        .map(invariant -> withClearestCounterexample(invariant.name(), invariant.sentence(), files))
                        .toList());
        kinds.put(
                "monitors of the stores and flushes within a step",
                Monitors.ALL.stream()
                        .map(monitor -> withClearestCounterexample(monitor.name(), monitor.sentence(), files))
                        .toList());
        kinds.put(
                "progress properties",
                Stream.of(Liveness.values())
                        .map(liveness -> withClearestCounterexample(liveness.property(), liveness.sentence(), files))
                        .toList());
        return kinds;
    }

    private static BrokenProperty withClearestCounterexample(
            String name, String sentence, Map<String, Counterexample> files) {
        List<BrokenProperty> candidates = new ArrayList<>();
        for (Counterexample cex : files.values()) {
            if (cex.divergence().broken().contains(name)) {
                candidates.add(new BrokenProperty(name, sentence, cex));
            }
        }
        if (candidates.isEmpty()) {
            throw new IllegalStateException("no counterexample breaks " + name);
        }
        return Collections.min(candidates, Comparator.comparing(BrokenProperty::cex, CLEAREST));
    }

    /** The counterexample of each seeded bug, keyed by its path below the directory {@code counterexamples}. */
    static Map<String, Counterexample> counterexamplesOfSeededBugs() {
        // Outside a checkout of pagetwin, use the files in the jar. If the working directory has a "counterexamples"
        // there, that directory is the user's own.
        boolean isOutsideCheckout = System.getProperty("pagetwin.root") == null;
        Path directory = isOutsideCheckout ? Counterexamples.bundled() : Counterexamples.directory();
        Map<String, Counterexample> files = new TreeMap<>();
        for (Path file : CexFiles.listFilesBelow(directory)) {
            String name = directory.relativize(file).toString();
            boolean isFromRealKernel = name.startsWith("syscalls/");
            // The file of a seeded bug is named after that bug.
            String bugId = Directories.name(file).replace(Counterexamples.EXTENSION, "");
            if (!isFromRealKernel && SeededBugs.named(bugId) != null) {
                files.put(name, CexFiles.read(file).counterexample());
            }
        }
        return files;
    }
}
