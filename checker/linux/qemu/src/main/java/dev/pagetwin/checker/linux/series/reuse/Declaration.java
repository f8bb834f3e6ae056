package dev.pagetwin.checker.linux.series.reuse;

import java.util.List;

/**
 * A top-level declaration of preprocessed C, or a pragma.
 *
 * @param text the declaration's tokens
 * @param layout where its lines begin in the text, with numbers relative to the first line
 * @param headLength the length of the text before the first brace
 * @param name what it declares, if it has no effect unless other code names it; otherwise empty
 * @param mentions all identifiers in it
 * @param tags the structs, unions and enums that it defines
 * @param declaredTags those that it names outside all brackets
 * @param isType whether it defines a type and no code or initial value; an object has no line numbers of a type
 * @param usesCounter whether a value of {@code __COUNTER__} may reach its code or data
 */
record Declaration(
        String text,
        String layout,
        int headLength,
        String name,
        List<String> mentions,
        List<String> tags,
        List<String> declaredTags,
        boolean isType,
        boolean usesCounter,
        Lines lines) {
    /** A range of lines in a file. Both ends belong to it. */
    record Lines(String file, int first, int last) {}

    boolean isAlwaysLive() {
        return name.isEmpty();
    }

    /** Returns whether two declarations differ at most in the line at which they start. */
    boolean isSameAs(Declaration other) {
        return text.equals(other.text)
                && (isType || layout.equals(other.layout) && lines.file.equals(other.lines.file));
    }
}
