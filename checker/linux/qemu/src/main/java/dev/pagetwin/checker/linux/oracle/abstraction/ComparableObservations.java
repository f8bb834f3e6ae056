package dev.pagetwin.checker.linux.oracle.abstraction;

import dev.pagetwin.checker.linux.guest.vm.Trace;
import dev.pagetwin.checker.litmus.syscall.Arg;
import dev.pagetwin.checker.litmus.syscall.Call;
import dev.pagetwin.checker.litmus.syscall.Observation;
import dev.pagetwin.checker.litmus.syscall.Observation.Fault;
import dev.pagetwin.checker.litmus.syscall.page.Content;
import dev.pagetwin.checker.litmus.syscall.page.Content.Field;
import java.util.ArrayList;
import java.util.List;

/** Takes from a trace what each call of a test program has observed, in a form for comparing two kernels. */
public final class ComparableObservations {
    private ComparableObservations() {}

    /** The list ends before the first call without a result. */
    public static List<Observation> of(List<Call> firstCalls, Trace trace) {
        List<Observation> observations = new ArrayList<>();
        for (Call call : firstCalls) {
            Trace.Completion completion = trace.completion(observations.size() + 1);
            if (completion == null) {
                break;
            }
            observations.add(new Observation(
                    completion.seen().result(),
                    completion.seen().pages().stream()
                            .map(page -> onlyWhatWasRead(call, page))
                            .toList()));
        }
        return observations;
    }

    /** The executor reuses its buffer, so the rest is left over from earlier calls. */
    private static Observation.Access onlyWhatWasRead(Call call, Observation.Access access) {
        Content content = Content.ZERO;
        for (Field field : Field.values()) {
            if (access.fault() == Fault.NONE && call.type().reads(field)) {
                // A call reads the granule that it names, or else the whole page, and then Arg.GRANULE is 0.
                int count = call.type().takes(Arg.GRANULE) ? 1 : Content.GRANULES;
                content = content.with(
                        field,
                        call.get(Arg.GRANULE),
                        count,
                        granule -> access.content().get(field, granule));
            }
        }
        return new Observation.Access(access.fault(), content);
    }
}
