package dev.pagetwin.checker.memory;

import dev.pagetwin.spec.memory.Memory.Reason;
import java.nio.ByteBuffer;

/** What a call has returned. */
public sealed interface Answer {
    Answer DONE = new Done();

    record Done() implements Answer {
        @Override
        public String toString() {
            return "no refusal";
        }
    }

    /** A byte or a tag. */
    record Value(int value) implements Answer {
        @Override
        public String toString() {
            return String.valueOf(value);
        }
    }

    /** The bytes or tags of a range. */
    record Contents(ByteBuffer values) implements Answer {
        @Override
        public String toString() {
            return "no refusal";
        }
    }

    record Refusal(Reason reason) implements Answer {
        @Override
        public String toString() {
            return reason.name();
        }
    }
}
