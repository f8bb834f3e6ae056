package dev.pagetwin.checker.memory;

import dev.pagetwin.spec.memory.Memory.Reason;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** What a call has returned. */
public sealed interface Answer {
    Answer DONE = new Done();
    Answer MOVED = new Moved();

    record Done() implements Answer {
        @Override
        public String toString() {
            return "no refusal";
        }
    }

    /** The answer of {@code mremapMayMove}, which is else {@link Done}. */
    record Moved() implements Answer {
        @Override
        public String toString() {
            return "a move";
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

    /** A kernel's answer in place of {@link Contents}. {@code sum} in {@code calls.h} has the same formula. */
    record Checksum(int value) implements Answer {
        static Checksum of(Contents contents) {
            return new Checksum(Arrays.hashCode(contents.values.array()));
        }
    }

    /** A kernel's answer in place of a {@link Refusal}: an errno, an {@code si_code} or another fault, by name. */
    record Failure(String name) implements Answer {
        Refusal asRefusal() {
            if (name.equals("SEGV_MTESERR")) {
                return new Refusal(Reason.TAG_CHECK);
            }
            return new Refusal(name.startsWith("SEGV") ? Reason.SEGV : Reason.INVALID);
        }
    }

    /** A kernel's {@link Done} of a {@code pageOut}, after which so many pages are no longer in RAM. */
    record SwappedOut(int pages) implements Answer {}

    /** No answer has come from a kernel. */
    record Silence(boolean hasDied) implements Answer {}
}
