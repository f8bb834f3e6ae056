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
 * A kernel counterexample as {@code linux show --json} prints it. The names of the components are the JSON keys.
 *
 * @param kernel the release on which the failure was found
 * @param replay the command that replays the counterexample
 * @param earlier the programs that must run first in the same boot
 * @param setup the call that prepares the failing program
 * @param calls the other calls of the failing program, each with all its arguments, defaults included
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

    record CallJson(String call, @Json.Inline Map<String, Object> arguments) {
        static CallJson of(Call call) {
            Map<String, Object> arguments = new LinkedHashMap<>();
            for (Arg arg : call.type().args()) {
                int value = call.get(arg);
                arguments.put(arg.text(), arg.words().isEmpty() ? value : arg.text(value));
            }
            return new CallJson(call.type().text(), arguments);
        }
    }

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
                    failure.fullDetail().lines().toList());
        }
    }

    record MismatchJson(String kind, int page, int granule, long found, List<Long> allowed) {
        static MismatchJson of(Violation.Mismatch value) {
            return new MismatchJson(
                    Output.lowerCaseName(value.kind()), value.page(), value.granule(), value.found(), value.allowed());
        }
    }
}
