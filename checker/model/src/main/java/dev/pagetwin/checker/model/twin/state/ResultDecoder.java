package dev.pagetwin.checker.model.twin.state;

import dev.pagetwin.impl.ResultCode;
import dev.pagetwin.spec.Result;
import dev.pagetwin.spec.id.Rejection;
import java.util.Arrays;

/** Translates the number that a step of the implementation returns into the specification's {@link Result}. */
public final class ResultDecoder {
    private static final Result.Rejected[] REJECTED =
            Arrays.stream(Rejection.values()).map(Result.Rejected::new).toArray(Result.Rejected[]::new);

    private ResultDecoder() {}

    /** @throws IllegalArgumentException if the number is not a valid {@link ResultCode} */
    public static Result decode(long resultCode) {
        if (ResultCode.isRejected(resultCode)) {
            return REJECTED[ResultCode.rejection(resultCode).ordinal()];
        }
        if (ResultCode.isFailed(resultCode)) {
            return new Result.Failed(ResultCode.errno(resultCode));
        }
        if (ResultCode.isValue(resultCode)) {
            return new Result.Value(ResultCode.value(resultCode));
        }
        if (resultCode != ResultCode.OK) {
            throw new IllegalArgumentException("the step has returned " + resultCode + ", which is no ResultCode");
        }
        return Result.OK;
    }

    public static boolean isRejected(long resultCode, Rejection reason) {
        return ResultCode.isRejected(resultCode) && ResultCode.rejection(resultCode) == reason;
    }
}
