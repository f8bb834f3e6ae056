package dev.pagetwin.checker.model.report;

import dev.pagetwin.checker.model.twin.Divergence;

import dev.pagetwin.checker.common.text.Phrases;
import dev.pagetwin.checker.common.text.Wrap;
import dev.pagetwin.checker.model.design.trace.TracedCall;
import dev.pagetwin.checker.model.design.trace.TracedStep;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Prints the design's part in a step: its hooks, and under each the services that it called and the fields that it changed. */
final class HookText {
    /** A longer loop is shown by its first call, its last, and a few that are about the failure. */
    private static final int REPEATS = 4;

    private static final int CHANGES_SHOWN = 8;
    private static final int QUERIES_SHOWN = 2;
    private static final String INDENT = "  ";

    private final Focus focus;
    private final boolean failing;
    private final List<String> lines = new ArrayList<>();

    private HookText(Focus focus, boolean failing) {
        this.focus = focus;
        this.failing = failing;
    }

    /** @param failing whether this is the failing step, which also shows the service calls of inherited hooks */
    static List<String> lines(String indent, TracedStep step, Focus focus, Divergence failure, boolean failing) {
        HookText text = new HookText(focus, failing);
        // The checker reads every PTE after each step, so only the failing step can have read a wrong one.
        boolean showsReads = failing && !failure.differences().isEmpty();
        // Most hooks are optional. But a leak may show some steps after the one that should have freed something.
        boolean showsMissing = failing || Evidence.isLeak(failure);
        List<TracedCall> hooks = withoutRereads(step.hooks(), HookText::onlyReadsPtes).stream()
                .filter(hook -> showsReads || !onlyReadsPtes(hook))
                .filter(hook -> showsMissing || !hook.isMissing())
                .filter(hook -> failing || !isRoutine(hook))
                .toList();
        text.abridge(indent, hooks, hook -> text.hook(indent, hook, /* withServices= */ !onlyReadsPtes(hook)));
        text.queries(indent, step.queries());
        return text.lines;
    }

    /** Whether a hook that the design inherits has run none of the design's code, and changed none of its fields. */
    private static boolean isRoutine(TracedCall hook) {
        return hook.isInherited() && hook.changes().isEmpty() && hook.services().stream().noneMatch(TracedCall::byUser);
    }

    /** Drops each read whose arguments and result have been seen before. */
    private static List<TracedCall> withoutRereads(List<TracedCall> calls, Predicate<TracedCall> isRead) {
        Set<String> seen = new HashSet<>();
        return calls.stream()
                .filter(call -> !isRead.test(call) || seen.add(call.text()))
                .toList();
    }

    private static boolean readsPte(TracedCall service) {
        return service.name().equals("read");
    }

    private static boolean onlyReadsPtes(TracedCall hook) {
        return hook.name().equals("get")
                && !hook.threw()
                && hook.changes().isEmpty()
                && hook.services().stream().allMatch(HookText::readsPte);
    }

    private void queries(String indent, List<TracedCall> queries) {
        List<TracedCall> shown = Stream.concat(
                        queries.stream().filter(TracedCall::threw),
                        queries.stream().filter(query -> focus.isAbout(query.text())))
                .distinct()
                .limit(QUERIES_SHOWN)
                .toList();
        if (!shown.isEmpty()) {
            lines.add(indent + "then the checker asks:");
            shown.forEach(query -> hook(indent, query, /* withServices= */ true));
        }
    }

    private void hook(String indent, TracedCall hook, boolean withServices) {
        call(indent, hook.text(), hook.place());
        String inner = indent + INDENT;
        if (withServices
                && (failing || hook.byUser() || hook.services().stream().anyMatch(TracedCall::byUser))) {
            abridge(
                    inner,
                    withoutRereads(hook.services(), HookText::readsPte),
                    service -> call(inner, (service.isOfOtherCpu() ? "" : "env.") + service.text(), service.place()));
        }
        leftOut(inner, hook.unrecorded(), "more service call");
        hook.changes().stream()
                .sorted(Comparator.comparing(change -> !focus.isAboutField(change)))
                .limit(CHANGES_SHOWN)
                .forEach(change -> wrap(inner, change));
        leftOut(inner, hook.changes().size() - CHANGES_SHOWN, "more changed value");
    }

    /** Prints the calls, but not every round of a loop. */
    private void abridge(String indent, List<TracedCall> calls, Consumer<TracedCall> print) {
        Map<List<String>, List<Integer>> alike = new HashMap<>();
        for (int i = 0; i < calls.size(); i++) {
            alike.computeIfAbsent(path(calls.get(i)), key -> new ArrayList<>()).add(i);
        }
        Set<Integer> shown = new TreeSet<>();
        for (List<Integer> repeats : alike.values()) {
            shown.add(repeats.get(0));
            shown.add(repeats.get(repeats.size() - 1));
            repeats.stream()
                    .skip(1)
                    .filter(i -> repeats.size() <= REPEATS
                            || focus.isAbout(calls.get(i).text()))
                    .limit(REPEATS - 2)
                    .forEach(shown::add);
        }
        int next = 0;
        for (int i : shown) {
            leftOut(indent, i - next, "similar call");
            print.accept(calls.get(i));
            next = i + 1;
        }
    }

    /** Calls are alike if they are at the same place, and call services from the same places. */
    private static List<String> path(TracedCall call) {
        return Stream.concat(Stream.of(call), call.services().stream())
                .map(part -> part.name() + part.place())
                .distinct()
                .toList();
    }

    /** Prints a call with its place at the right margin. */
    private void call(String indent, String text, String place) {
        wrap(indent, text);
        if (lines.get(lines.size() - 1).length() + INDENT.length() + place.length() > Wrap.WIDTH) {
            lines.add("");
        }
        String last = lines.remove(lines.size() - 1);
        lines.add(last + " ".repeat(Math.max(0, Wrap.WIDTH - last.length() - place.length())) + place);
    }

    private void wrap(String indent, String text) {
        List<String> wrapped = Wrap.words(indent + INDENT + INDENT, text);
        lines.add(indent + wrapped.get(0).strip());
        lines.addAll(wrapped.subList(1, wrapped.size()));
    }

    private void leftOut(String indent, int count, String noun) {
        if (count > 0) {
            lines.add(indent + "... " + Phrases.count(count, noun));
        }
    }
}
