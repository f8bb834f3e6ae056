package dev.pagetwin.checker.linux.series.reuse;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The declarations that the compiler sees for one object, and which of them are <em>live</em>, that is, can affect the
 * object. An inline function, a prototype or an extern variable is live only if a live declaration names it. All other
 * declarations are always live.
 *
 * <p>Two units with the same live declarations give the same code and data. {@link #movedSince} makes that comparison,
 * and so tells whether an object can be reused after a change to headers.
 *
 * <p>A unit can continue another, its <em>prefix</em>, so that the headers which most files start with are analysed
 * only once.
 */
public final class TranslationUnit {

    private final @Nullable TranslationUnit prefix;
    /** All declarations in order, including those of the prefix. */
    private final List<Declaration> declarations = new ArrayList<>();
    /** The indexes of the live declarations. */
    private final BitSet live = new BitSet();

    /** The files that this unit reads after its prefix. */
    private final Set<String> files;
    /** The indexes of this unit's own declarations that become live when their name is used. */
    private final Map<String, List<Integer>> indexesByName = new HashMap<>();
    /** The names that live declarations mention, without the names that are already live in the prefix. */
    private final Set<String> liveNames = new HashSet<>();

    private TranslationUnit(@Nullable TranslationUnit prefix, Set<String> files) {
        this.prefix = prefix;
        this.files = files;
    }

    /** Returns the unit of some code that follows {@code prefix}, or that stands alone if that is null. */
    public static TranslationUnit of(@Nullable TranslationUnit prefix, Preprocessed code) {
        TranslationUnit unit = new TranslationUnit(prefix, code.files());
        if (prefix != null) {
            unit.declarations.addAll(prefix.declarations);
            unit.live.or(prefix.live);
        }
        Deque<Integer> roots = new ArrayDeque<>();
        for (Declaration declaration : code.declarations()) {
            int index = unit.declarations.size();
            unit.declarations.add(declaration);
            if (declaration.isAlwaysLive() || unit.isLive(declaration.nameIfRemovable())) {
                roots.add(index);
            } else {
                unit.indexesByName
                        .computeIfAbsent(declaration.nameIfRemovable(), name -> new ArrayList<>())
                        .add(index);
            }
        }
        unit.markLive(roots);
        return unit;
    }

    /** Whether a live declaration mentions a name. */
    private boolean isLive(String name) {
        return liveNames.contains(name) || (prefix != null && prefix.isLive(name));
    }

    /** Marks the declarations at these indexes as live, and then all that they name, directly or not. */
    private void markLive(Deque<Integer> pending) {
        while (!pending.isEmpty()) {
            int index = pending.remove();
            live.set(index);
            for (String name : declarations.get(index).mentionedNames()) {
                if (!isLive(name)) {
                    liveNames.add(name);
                    for (TranslationUnit part = this; part != null; part = part.prefix) {
                        pending.addAll(part.indexesByName.getOrDefault(name, List.of()));
                    }
                }
            }
        }
    }

    /** Returns the changed headers that this unit or its prefix reads. */
    public Set<String> filesAmong(ChangedHeaders headers) {
        Set<String> read = prefix == null ? new HashSet<>() : prefix.filesAmong(headers);
        files.stream().filter(headers::contains).forEach(read::add);
        return read;
    }

    /**
     * Checks that this unit has the same live declarations as the base's unit, and returns how their lines have moved.
     *
     * @throws MustCompile if the live code differs by more than its position
     */
    public MovedLines movedSince(TranslationUnit base, ChangedHeaders headers) throws MustCompile {
        // A reused object keeps kbuild's list of its dependencies, so that list must still be right.
        if (!files.equals(base.files)) {
            throw new MustCompile("includes other files");
        }
        if (files.stream().anyMatch(headers::hasHiddenPragma)) {
            throw new MustCompile("a changed header has a pragma for the preprocessor");
        }
        if (live.cardinality() != base.live.cardinality()) {
            throw new MustCompile("uses other declarations");
        }
        MovedLines moved = new MovedLines(headers);
        // Walk the live declarations of both units in step.
        int baseIndex = -1;
        for (int index = live.nextSetBit(0); index >= 0; index = live.nextSetBit(index + 1)) {
            baseIndex = base.live.nextSetBit(baseIndex + 1);
            Declaration before = base.declarations.get(baseIndex);
            Declaration after = declarations.get(index);
            if (!before.isSameAs(after) || after.usesCounter()) {
                String cause = after.usesCounter() ? "__COUNTER__" : "the change";
                throw new MustCompile("uses " + cause + " at " + after.lines().file() + ":"
                        + after.lines().first());
            }
            // Only the lines of functions and variables are corrected in the object.
            if (!before.isType()) {
                moved.add(before.lines(), after.lines().first());
            }
        }
        return moved;
    }
}
