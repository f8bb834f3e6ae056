package dev.pagetwin.checker.model.harm;

import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/** The effect of a kernel bug as a user would see it, such as lost tags. */
public sealed interface Harm {
    /** The name of the violated rule, such as the invariant {@code NoLostTags}. */
    String property();

    /** The effect as a sentence, such as {@code the tags that A stored at v0 are lost}. */
    String words();

    record WrongRead(String property, StoreHistory.Kind kind, MmId process, Va va) implements Harm {
        @Override
        public String words() {
            return process + " reads wrong " + ValueText.text(kind) + " at " + va;
        }
    }

    /**
     * Saved tags or a block are never freed. The {@code description}, such as {@code saved[3]}, comes from the code
     * under test.
     */
    record LeakedTags(String property, String description) implements Harm {
        public static final String PROPERTY = "NoLeakedTagStorage";

        public static final String PREFIX = "saved tags leak: ";

        /**
         * Matches the name of a Java field, perhaps followed by a key in brackets or braces: {@code saved}, {@code
         * store.saved[3]} or <code>taken{3}</code>.
         */
        private static final Pattern FIELD_WITH_OPTIONAL_KEY = Pattern.compile("[\\w.]+([\\[{].*)?");

        @Override
        public String words() {
            return PREFIX + description;
        }

        public boolean isField() {
            return FIELD_WITH_OPTIONAL_KEY.matcher(description).matches();
        }

        /** A guess from free text: a leak is reported as a string, and a counterexample file keeps only that. */
        public boolean isBlock() {
            return description.startsWith("block ");
        }
    }

    /**
     * Any other effect. Its sentence is kept in parts, so that a report can write "process A" for "A". Without a
     * process, {@code opening} has all words. {@code consequence} has not happened yet, and may be empty.
     */
    record Event(String property, String opening, @Nullable MmId process, String closing, String consequence)
            implements Harm {
        public static final String CONSEQUENCE_SEPARATOR = ", so ";

        /** Concatenates words and ids. The first {@link MmId} becomes the event's process. */
        public static Event of(String property, Object... phrase) {
            StringBuilder opening = new StringBuilder();
            StringBuilder closing = new StringBuilder();
            MmId process = null;
            for (Object piece : phrase) {
                if (process != null) {
                    closing.append(piece);
                } else if (piece instanceof MmId mm) {
                    process = mm;
                } else {
                    opening.append(piece);
                }
            }
            return new Event(property, opening.toString(), process, closing.toString(), /* consequence= */ "");
        }

        public Event withConsequence(String mayFollow) {
            return new Event(property, opening, process, closing, mayFollow);
        }

        @Override
        public String words() {
            String event = opening + (process == null ? "" : process.symbol()) + closing;
            return consequence.isEmpty() ? event : event + CONSEQUENCE_SEPARATOR + consequence;
        }
    }
}
