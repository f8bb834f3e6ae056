package dev.pagetwin.checker.linux.report;

import dev.pagetwin.checker.common.report.Json;
import dev.pagetwin.checker.common.result.Output;
import dev.pagetwin.checker.linux.oracle.Failure;
import dev.pagetwin.checker.linux.search.replay.KernelCex;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Program;
import dev.pagetwin.checker.litmus.syscall.Violation;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * A counterexample as {@code linux show --json} prints it. The names of the components are the JSON keys.
 *
 * @param kernel the release on which the failure was found
 * @param calls each with all its arguments, defaults included
 */
public record KernelCexJson(
        String kernel,
        int pageSize,
        String replay,
        List<String> earlier,
        CallJson setup,
        List<CallJson> calls,
        FailureJson failure) {
    public static KernelCexJson of(KernelCex cex) {
        Program program = cex.finding().program();
        return new KernelCexJson(
                cex.kernel(),
                cex.pageSize(),
                cex.replay(),
                cex.finding().earlier().stream().map(Program::toString).toList(),
                CallJson.of(program.setup()),
                program.calls().stream().map(CallJson::of).toList(),
                FailureJson.of(cex.finding().failure()));
    }

    /** In the JSON, each argument is a key of its own beside {@code call}. */
    record CallJson(String call, @Json.Inline Map<String, Object> arguments) {
        static CallJson of(Call call) {
            Map<String, Object> arguments = new LinkedHashMap<>();
            for (Arg arg : call.type().args()) {
                int value = call.get(arg);
                // An argument whose values have names, such as prot=ro, is written as text, and any other as a number.
                boolean isNumeric = arg.words().isEmpty();
                arguments.put(arg.text(), isNumeric ? value : arg.text(value));
            }
            return new CallJson(call.type().text(), arguments);
        }
    }

    /**
     * @param oracle the check that has noticed the failure, such as {@code crash} or {@code leak}
     * @param call the number of the failing call, from 1; 0 if the failure belongs to no call
     * @param value the wrong value that a process has seen; null for other failures
     */
    record FailureJson(
            String oracle,
            String kind,
            String title,
            int call,
            String message,
            @Nullable MismatchJson value,
            List<String> detail) {
        static FailureJson of(Failure failure) {
            Violation.Mismatch mismatch = failure.mismatch();
            return new FailureJson(
                    Output.lowerCaseName(failure.source()),
                    Output.lowerCaseName(failure.kind()),
                    failure.title(),
                    failure.call(),
                    failure.message(),
                    mismatch == null ? null : MismatchJson.of(mismatch),
                    failure.detailWithRaceStacks().lines().toList());
        }
    }

    /**
     * @param page the page with the value, counted from the first page that the call names
     * @param allowed the values that the specification allows instead of {@code found}; for a regression, the value on
     *     the unpatched kernel
     */
    record MismatchJson(String kind, int page, int granule, long found, List<Long> allowed) {
        static MismatchJson of(Violation.Mismatch value) {
            return new MismatchJson(
                    Output.lowerCaseName(value.kind()), value.page(), value.granule(), value.found(), value.allowed());
        }
    }
}
