package dev.pagetwin.checker.model.harm;

import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The effect of a kernel bug as a user would see it, such as lost tags. {@link HarmFinder} derives it from the state of
 * a failed run. A counterexample file records it as its {@link #property} and its {@link #words}. In the examples, A is
 * a process and v0 is a virtual page.
 */
public sealed interface Harm {
    /** The name of the violated rule, such as the invariant {@code NoLostTags}. */
    String property();

    /** The effect as a sentence, such as {@code the tags that A stored at v0 are lost}. */
    String words();

    /** A process reads wrong data or wrong tags at an address. {@code kind} says which of the two. */
    record WrongRead(String property, StoreHistory.Kind kind, MmId process, Va va) implements Harm {
        @Override
        public String words() {
            return process + " reads wrong " + ValueText.text(kind) + " at " + va;
        }
    }

    /**
     * Saved tags, or a block of tag storage, are never freed, although no page needs them any more.
     *
     * @param description what has leaked, such as {@code saved[3]}. This text comes from the code under test
     */
    record LeakedTags(String property, String description) implements Harm {
        /** The invariant that such a leak violates. */
        public static final String PROPERTY = "NoLeakedTagStorage";

        /** The words before the description. */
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

        /** Whether the description only names the Java field that holds the leaked tags. */
        public boolean isField() {
            return FIELD_WITH_OPTIONAL_KEY.matcher(description).matches();
        }

        /**
         * Whether the description is about a block of the memory that is set aside to store tags. This is a guess from
         * free text: the code under test reports each leak as a string, and a counterexample file keeps only that.
         */
        public boolean isBlock() {
            return description.startsWith("block ");
        }
    }

    /**
     * Any other effect. Its sentence is kept in parts, so that a report can write "process A" for "A". For example,
     * "the page of A at v0 is wrongly marked clean, so reclaim may discard it" has the parts that are shown below.
     *
     * @param opening the words before the process: "the page of ". Without a process, all words of the event
     * @param process the process concerned: A. Null if the event concerns no process
     * @param closing the words after the process: " at v0 is wrongly marked clean"
     * @param consequence what may follow, but has not happened yet: "reclaim may discard it". May be empty
     */
    record Event(String property, String opening, @Nullable MmId process, String closing, String consequence)
            implements Harm {
        /** The words between an event and its consequence. */
        public static final String CONSEQUENCE_SEPARATOR = ", so ";

        /**
         * Builds an event by concatenating words and ids, as in {@code of(property, "the page of ", mm, " is lost")}.
         * The first {@link MmId} becomes the event's process.
         */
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

        /** Returns a copy with this consequence. */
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
