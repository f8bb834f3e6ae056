package dev.pagetwin.checker.linux.series.coverage;

import dev.pagetwin.checker.linux.common.csyntax.SourceFile;
import dev.pagetwin.checker.linux.common.csyntax.Unit;
import dev.pagetwin.checker.linux.series.coverage.source.PatchedTree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A definition without instructions counts as run if one of its uses has run. If the macro {@code A} is used only by
 * the macro {@code B}, the uses of {@code B} count as uses of {@code A}.
 */
final class DefinitionUses {
    /** A missed use never makes a line count as run. */
    private static final int MAX_FILES = 60;

    private static final int MAX_NESTING = 4;

    /** The index of "(" in a macro with parameters, whose tokens begin with "#", "define", the name and "(". */
    private static final int AFTER_MACRO_NAME = 3;

    private final PatchedTree tree;

    /** Keyed by {@code PATH:NAME}. */
    private final Map<String, Probe> usesByDefinition = new HashMap<>();

    private int nestingDepth;

    DefinitionUses(PatchedTree tree) {
        this.tree = tree;
    }

    Probe probeOfUses(SourceFile file, Unit definition, Probes probes) {
        String name = definition.name();
        String key = file.path() + ":" + name;
        Probe cached = usesByDefinition.get(key);
        if (cached != null) {
            return cached;
        }
        if (name.isEmpty() || nestingDepth == MAX_NESTING) {
            return Probe.NOTHING_TO_RUN;
        }
        // This placeholder ends the recursion if definitions refer to each other.
        usesByDefinition.put(key, Probe.NOTHING_TO_RUN);
        nestingDepth++;
        List<Probe> found = findUses(file, definition, probes);
        nestingDepth--;
        // An unused macro with parameters is reported as optimised away, except pr_fmt: files define it for the printk
        // macros and never name it again.
        if (isMacroWithParameters(definition) && !name.equals("pr_fmt")) {
            // This is a fallback: union() ignores it if any use has instructions.
            found.add(Probe.OPTIMISED_AWAY);
        }
        Probe probe = Probe.union(found.stream());
        usesByDefinition.put(key, probe);
        return probe;
    }

    private List<Probe> findUses(SourceFile definingFile, Unit definition, Probes probes) {
        String name = definition.name();
        List<String> words = definition.words();
        boolean isGlobalVariable = !words.contains("static") && words.contains("=") && words.contains(";");
        boolean isVisibleElsewhere = definingFile.path().endsWith(".h") || isGlobalVariable;
        // The deeper the chain of definitions, the fewer files are searched, which bounds the total work.
        List<SourceFile> files =
                isVisibleElsewhere ? tree.filesMentioning(name, MAX_FILES / nestingDepth) : List.of(definingFile);
        List<Probe> found = new ArrayList<>();
        for (SourceFile file : files) {
            // In a file with its own definition of the name, the name means something else.
            boolean hasOwnDefinition = file != definingFile
                    && file.units().stream().anyMatch(unit -> unit.name().equals(name));
            if (hasOwnDefinition) {
                continue;
            }
            for (int i = 0; i < file.units().size(); i++) {
                if (refersTo(file.units().get(i), name)) {
                    found.add(probes.probeOfUnit(file, i));
                }
            }
        }
        return found;
    }

    private static boolean isMacroWithParameters(Unit definition) {
        return definition.words().contains("define") && definition.words().indexOf("(") == AFTER_MACRO_NAME;
    }

    private static boolean refersTo(Unit unit, String name) {
        int position = unit.words().indexOf(name);
        if (position < 0 || unit.name().equals(name)) {
            return false;
        }
        boolean isFieldOrIncludeGuard =
                position > 0 && unit.words().get(position - 1).matches("\\.|->|ifndef");
        return !isFieldOrIncludeGuard;
    }
}
