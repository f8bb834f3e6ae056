package dev.pagetwin.checker.model.check;

import dev.pagetwin.checker.model.cex.Counterexample;
import dev.pagetwin.checker.model.design.UserDesign;
import dev.pagetwin.checker.model.twin.Design;
import java.util.ArrayList;
import java.util.List;

/** Additions to the report about the user's source code. */
final class SourceNotes {
    private SourceNotes() {}

    /** The C code involved in a failure, and the result without the patch. */
    static List<String> description(Design compiled, Counterexample cex) {
        return compiled.failureNotes(cex.bounds(), cex.compare(), cex.ops());
    }

    /** The notes, followed by the design's and the functions of --source never called, unless a failure cut the run short. */
    static List<String> withCoverage(Design compiled, List<String> notes, boolean failed) {
        List<String> allNotes = new ArrayList<>(notes);
        if (!failed) {
            allNotes.addAll(compiled.notes());
        }

        return allNotes;
    }

    /** {@link #withCoverage}, and the lines of a Java design that a whole check never ran. */
    static List<String> withLineCoverage(Design design, List<String> notes, boolean failed) {
        List<String> allNotes = new ArrayList<>(withCoverage(design, notes, failed));
        if (!failed && design instanceof UserDesign users) {
            allNotes.addAll(users.lineCoverage().notes());
        }
        return allNotes;
    }

    /** Why the design, or the patch to --source, is not fully tested; empty if it is. */
    static List<String> untested(Design compiled) {
        return compiled.untested();
    }
}
