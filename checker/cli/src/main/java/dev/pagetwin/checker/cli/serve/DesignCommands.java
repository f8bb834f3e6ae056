package dev.pagetwin.checker.cli.serve;

import dev.pagetwin.checker.model.bug.SeededBug;
import dev.pagetwin.checker.model.bug.SeededBugs;
import dev.pagetwin.checker.model.design.Designs;
import dev.pagetwin.checker.model.report.ReplayCommands;
import dev.pagetwin.checker.model.twin.Compare;
import dev.pagetwin.checker.model.twin.Design;
import java.util.List;
import java.util.stream.Collectors;

/** The command lines that the page suggests. */
final class DesignCommands {
    private DesignCommands() {}

    static String replay(String file, Design design, Compare compare) {
        return "pagetwin " + design.replayCommand() + " " + file + options(design, compare);
    }

    static String check(Design design, Compare compare) {
        for (SeededBug bug : SeededBugs.ALL) {
            if (bug.design() == design && !Designs.isBuiltIn(design)) {
                return "pagetwin hunt " + bug.id();
            }
        }
        return "pagetwin check" + options(design, compare);
    }

    private static String options(Design design, Compare compare) {
        if (design == Designs.reference()) {
            return "";
        }
        List<String> words = Designs.isBuiltIn(design)
                ? List.of("--design", design.name())
                : design.origin().loadArguments();
        String strict = compare == Compare.STATE && !words.isEmpty() ? " --strict" : "";
        return words.stream()
                        .map(word -> " " + ReplayCommands.shellQuoted(word))
                        .collect(Collectors.joining())
                + strict;
    }
}
