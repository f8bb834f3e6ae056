package dev.pagetwin.spec;

import dev.pagetwin.spec.id.Errno;
import dev.pagetwin.spec.id.Rejection;
import org.apiguardian.api.API;

/** The result of an operation. */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public sealed interface Result {
    /** Success, without a value. */
    Result OK = new Ok();

    /** The form in counterexample files. */
    String text();

    /** Success, without a value. */
    record Ok() implements Result {
        @Override
        public String text() {
            return "ok";
        }
    }

    /** An observation: a data value or a tag, 0 to 15, shown as a hexadecimal digit. */
    record Value(int value) implements Result {
        @Override
        public String text() {
            return Integer.toHexString(value);
        }
    }

    /** A precondition did not hold; the state is unchanged. */
    record Rejected(Rejection reason) implements Result {
        @Override
        public String text() {
            return "rejected " + reason.text();
        }
    }

    /** The operation ran and returned an error, with the side effects that it documents. */
    record Failed(Errno errno) implements Result {
        @Override
        public String text() {
            return "failed " + errno;
        }
    }
}
