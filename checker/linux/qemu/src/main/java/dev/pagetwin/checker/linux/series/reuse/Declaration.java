package dev.pagetwin.checker.linux.series.reuse;

import java.util.List;

/**
 * A top-level declaration of preprocessed C, or a pragma. A <em>tag</em> is the name of a struct, union or enum.
 *
 * @param layout where its source lines begin in the text, with numbers relative to the first line; only compared
 * @param headLength the length of the text up to its body, or of the whole text if it has none
 * @param nameIfRemovable the name of a static inline function, a prototype or an extern variable that has no effect
 *     unless other code names it; empty for any other declaration
 * @param declaredTags the tags that it names outside all brackets
 * @param isType whether it defines a type and no code or initial value; an object has no line numbers of a type
 * @param usesCounter whether a value of {@code __COUNTER__} may reach its code or data
 */
record Declaration(
        String text,
        String layout,
        int headLength,
        String nameIfRemovable,
        List<String> mentionedNames,
        List<String> definedTags,
        List<String> declaredTags,
        boolean isType,
        boolean usesCounter,
        Lines lines) {
    /** Both ends are inclusive. */
    record Lines(String file, int first, int last) {}

    /** Whether the declaration may affect the object even if no other code names it. */
    boolean isAlwaysLive() {
        return nameIfRemovable.isEmpty();
    }

    /** Ignores the line at which they start. For types, only the text counts. */
    boolean isSameAs(Declaration other) {
        if (!text.equals(other.text)) {
            return false;
        }
        return isType || (layout.equals(other.layout) && lines.file.equals(other.lines.file));
    }
}
