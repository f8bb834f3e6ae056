package dev.pagetwin.checker.cli.site;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.bug.input.CexFiles;
import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.cex.Counterexamples;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Chooses, for a property, the seeded bug that shows the failure which its sentence describes. */
final class PropertyExamples {
    /** The bugs that were seeded for these properties break them less plainly than the ones named here. */
    private static final Map<String, String> CHOSEN_BUGS = Map.of(
            "TagBlockHoldsTagsOrData", "tagstorage-claims-data",
            "TagStateIsWellFormed", "tagstorage-storage-counts-as-reserved");

    record Example(SeededBug bug, Counterexample cex) {
        String page() {
            return "counterexamples/" + bug.id() + ".html";
        }
    }

    private final List<Example> examples = new ArrayList<>();

    PropertyExamples() {
        // Outside a checkout, a directory "counterexamples" is the user's own.
        boolean isOutsideCheckout = System.getProperty("pagetwin.root") == null;
        Path directory = isOutsideCheckout ? Counterexamples.bundled() : Counterexamples.directory();
        for (SeededBug bug : SeededBugs.ALL) {
            Path file = directory.resolve(bug.category()).resolve(bug.id() + Counterexamples.EXTENSION);
            if (Files.exists(file)) {
                examples.add(new Example(bug, CexFiles.read(file).counterexample()));
            }
        }
    }

    Example ofProperty(String property) {
        String chosen = CHOSEN_BUGS.get(property);
        if (chosen != null) {
            return ofBug(chosen);
        }
        return examples.stream()
                .filter(example -> example.cex().divergence().broken().contains(property))
                .min(clearestFirst(property))
                .orElseThrow(() -> new IllegalStateException("no counterexample breaks " + property));
    }

    Example ofBug(String id) {
        return examples.stream()
                .filter(example -> example.bug().id().equals(id))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(id + " has no counterexample"));
    }

    /**
     * A bug that was seeded for another property breaks this one only in passing. The sentences speak of plain MTE
     * where they can, and other designs stretch them: to an idle block of tag storage, for example.
     */
    private static Comparator<Example> clearestFirst(String property) {
        return Comparator.comparing(
                        (Example example) -> !example.bug().property().equals(property))
                .thenComparing(example -> !example.bug().category().startsWith("mte/"))
                .thenComparingInt(example -> example.cex().divergence().broken().size())
                .thenComparingInt(example -> example.cex().steps().size());
    }
}
