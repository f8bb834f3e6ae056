package dev.pagetwin.checker.model.twin.harm;

import dev.pagetwin.checker.model.twin.text.ValueText;
import dev.pagetwin.spec.state.MmId;
import dev.pagetwin.spec.state.Va;
import java.util.regex.Pattern;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * The user-visible effect of a bug. {@link HarmFinder} derives it from a state. A counterexample file records it as
 * its {@link #property} and its {@link #words}.
 */
public sealed interface Harm {
    /** The name of the violated property. */
    String property();

    /** The effect as a sentence, such as {@code the tags that A stored at v0 are lost}. */
    String words();

    /** A process that reads at an address gets other data or tags than it should. */
    record WrongRead(String property, StoreHistory.Kind kind, MmId process, Va va) implements Harm {
        @Override
        public String words() {
            return process + " reads wrong " + ValueText.text(kind) + " at " + va;
        }
    }

    /**
     * Saved tags that no page needs are never freed.
     *
     * @param description what has leaked, in the design's own words, such as {@code saved[3]}
     */
    record LeakedTags(String property, String description) implements Harm {
        /** The invariant that such a leak violates. */
        public static final String PROPERTY = "NoLeakedTagStorage";

        /** The words before the description. */
        public static final String PREFIX = "saved tags leak: ";

        /** A Java field, perhaps with a key: {@code saved}, {@code store.saved[3]} or <code>taken{3}</code>. */
        private static final Pattern FIELD = Pattern.compile("[\\w.]+([\\[{].*)?");

        @Override
        public String words() {
            return PREFIX + description;
        }

        /** Whether the design's description is just one of its fields. */
        public boolean isField() {
            return FIELD.matcher(description).matches();
        }

        /** Whether the design's description is about a block of tag storage. */
        public boolean isBlock() {
            return description.startsWith("block ");
        }
    }

    /**
     * Any other effect. In "the page of A at v0 is wrongly marked clean, so reclaim may discard it", the components
     * after the property are "the page of ", A, " at v0 is wrongly marked clean" and "reclaim may discard it".
     *
     * @param opening the words before the process; all words of the event if it concerns no process
     * @param process the process concerned, or null
     * @param closing the words after the process
     * @param consequence what may follow from the event, but has not happened in the run; empty if nothing is said
     */
    record Event(String property, String opening, @Nullable MmId process, String closing, String consequence)
            implements Harm {
        /** The words between an event and its consequence. */
        public static final String CONSEQUENCE_SEPARATOR = ", so ";

        /**
         * Builds an event by concatenating words and ids. The first {@link MmId} among them is the process concerned.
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
