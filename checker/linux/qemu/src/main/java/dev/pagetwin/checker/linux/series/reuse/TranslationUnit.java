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
 * The declarations that the compiler sees for one object. Two units with the same <em>live</em> declarations give the
 * same code and data. A removable declaration is live only if a live one mentions its name, and all others always are.
 * The common headers are analysed once, as each unit's <em>prefix</em>.
 */
public final class TranslationUnit {

    private final @Nullable TranslationUnit prefix;
    /** All declarations in order, including those of the prefix. */
    private final List<Declaration> declarations = new ArrayList<>();

    private final BitSet live = new BitSet();

    /** The files that this unit reads after its prefix. */
    private final Set<String> files;

    private final Map<String, List<Integer>> indexesByName = new HashMap<>();
    /** The names that live declarations mention, except for the names that the prefix has recorded already. */
    private final Set<String> liveNames = new HashSet<>();

    private TranslationUnit(@Nullable TranslationUnit prefix, Set<String> files) {
        this.prefix = prefix;
        this.files = files;
    }

    public static TranslationUnit of(@Nullable TranslationUnit prefix, Preprocessed code) {
        TranslationUnit unit = new TranslationUnit(prefix, code.files());
        if (prefix != null) {
            unit.declarations.addAll(prefix.declarations);
            unit.live.or(prefix.live);
        }
        Deque<Integer> liveFromStart = new ArrayDeque<>();
        for (Declaration declaration : code.declarations()) {
            int index = unit.declarations.size();
            unit.declarations.add(declaration);
            if (declaration.isAlwaysLive() || unit.isMentionedByLiveCode(declaration.nameIfRemovable())) {
                liveFromStart.add(index);
            } else {
                unit.indexesByName
                        .computeIfAbsent(declaration.nameIfRemovable(), _ -> new ArrayList<>())
                        .add(index);
            }
        }
        unit.markLive(liveFromStart);
        return unit;
    }

    private boolean isMentionedByLiveCode(String name) {
        return liveNames.contains(name) || (prefix != null && prefix.isMentionedByLiveCode(name));
    }

    private void markLive(Deque<Integer> pending) {
        while (!pending.isEmpty()) {
            int index = pending.remove();
            live.set(index);
            for (String name : declarations.get(index).mentionedNames()) {
                if (!isMentionedByLiveCode(name)) {
                    liveNames.add(name);
                    for (TranslationUnit part = this; part != null; part = part.prefix) {
                        pending.addAll(part.indexesByName.getOrDefault(name, List.of()));
                    }
                }
            }
        }
    }

    public Set<String> changedHeadersRead(ChangedHeaders headers) {
        Set<String> read = prefix == null ? new HashSet<>() : prefix.changedHeadersRead(headers);
        files.stream().filter(headers::contains).forEach(read::add);
        return read;
    }

    /**
     * Checks that the live declarations are the same as in {@code base}, and returns how their lines have moved.
     *
     * @throws MustCompile if the object cannot be reused, since the live code may differ by more than its position
     */
    public MovedLines requireSameCodeAs(TranslationUnit base, ChangedHeaders headers) throws MustCompile {
        // A reused object keeps kbuild's list of its dependencies, so that list must still be right.
        if (!files.equals(base.files)) {
            throw new MustCompile("includes other files");
        }
        // A pragma such as push_macro affects later code, but is hidden: gcc -E does not print it.
        if (files.stream().anyMatch(headers::hasHiddenPragma)) {
            throw new MustCompile("a changed header has a pragma for the preprocessor");
        }
        if (live.cardinality() != base.live.cardinality()) {
            throw new MustCompile("uses other declarations");
        }
        MovedLines moved = new MovedLines(headers);
        int baseIndex = -1;
        for (int index = live.nextSetBit(0); index >= 0; index = live.nextSetBit(index + 1)) {
            baseIndex = base.live.nextSetBit(baseIndex + 1);
            Declaration before = base.declarations.get(baseIndex);
            Declaration after = declarations.get(index);
            // The text has a fixed word in place of __COUNTER__, so equal texts may still differ in the counter's
            // value.
            if (!before.isSameAs(after) || after.usesCounter()) {
                String cause = after.usesCounter() ? "__COUNTER__" : "the change";
                throw new MustCompile("uses " + cause + " at " + after.lines().file() + ":"
                        + after.lines().first());
            }
            // The object has no line numbers of types, so only functions and variables need correcting.
            if (!before.isType()) {
                moved.add(before.lines(), after.lines().first());
            }
        }
        return moved;
    }
}
