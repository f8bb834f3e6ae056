package dev.pagetwin.spec;

import dev.pagetwin.spec.id.Errno;
import org.apiguardian.api.API;

/**
 * A result and the machine after it.
 *
 * @param result the operation's result
 * @param machine the machine afterwards; the same object if the operation was rejected
 */
@API(status = API.Status.EXPERIMENTAL, since = "2.1")
public record Outcome(Result result, Machine machine) {
    public static Outcome ok(Machine machine) {
        return new Outcome(Result.OK, machine);
    }

    public static Outcome value(int value, Machine machine) {
        return new Outcome(new Result.Value(value), machine);
    }

    public static Outcome failed(Errno errno, Machine machine) {
        return new Outcome(new Result.Failed(errno), machine);
    }
}
