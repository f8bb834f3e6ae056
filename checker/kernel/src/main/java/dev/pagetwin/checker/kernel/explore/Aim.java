package dev.pagetwin.checker.kernel.explore;

import dev.pagetwin.checker.kernel.calls.CallRow;
import dev.pagetwin.checker.kernel.calls.CallTable;
import dev.pagetwin.spec.syscall.Arg;
import dev.pagetwin.spec.syscall.Call;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** What a search has learnt about the calls that run the patch. Calls that differ only in process and pages are one. */
final class Aim {
    /** After so many misses and no hit, pages of some kind are taken not to lead into the patch. */
    private static final int MISSES = 8;

    /** A slow call costs about as much as so many others. */
    private static final int SLOWDOWN = 16;

    /** The share of a root without a hit. Those for hits add up to 1. */
    private static final double UNPROVEN = 0.015;

    /** For each call, the ways through the patch that it has taken. */
    private final Map<Call, Set<Integer>> ways = new HashMap<>();

    private final Map<Integer, Integer> callsByWay = new HashMap<>();
    private final Map<String, Set<Call>> byRoot = new HashMap<>();
    private final Map<Integer, Set<String>> rootsByWay = new TreeMap<>();
    private final Map<Call, Integer> planned = new HashMap<>();

    /** By {@link #pages}. */
    private final Set<List<Object>> hitOn = new HashSet<>();

    private final Map<List<Object>, Integer> missesOn = new HashMap<>();

    /** The root, and how the pages that a call names are mapped. */
    private static List<Object> pages(State state, Call call) {
        return List.of(
                state.root().name(),
                state.pages().stream()
                        .filter(page -> !call.type().takes(Arg.VA)
                                || page.mm() == call.mm()
                                        && call.va() <= page.page()
                                        && page.page() < call.range().end())
                        .map(page -> List.of(page.pte(), page.pagemap(), page.resident()))
                        .collect(Collectors.toSet()));
    }

    /** Adds a transition that has not run the patch. */
    void miss(Transition transition) {
        if (hits(transition.call())) {
            missesOn.merge(pages(transition.from(), transition.call()), 1, Integer::sum);
        }
    }

    /** False if calls that can run the patch have never done so on pages like these. */
    boolean likely(State state, Call call) {
        List<Object> pages = pages(state, call);
        return hitOn.contains(pages) || missesOn.getOrDefault(pages, 0) < MISSES;
    }

    static Call kind(Call call) {
        Call kind = call;
        for (Arg place : List.of(Arg.MM, Arg.CHILD, Arg.VA, Arg.LEN, Arg.OFF, Arg.TO)) {
            kind = kind.with(place, place.min());
        }
        return kind;
    }

    /** Adds a transition that has run the patch. */
    void hit(Transition transition) {
        hitOn.add(pages(transition.from(), transition.call()));
        Call kind = kind(transition.call());
        if (ways.computeIfAbsent(kind, any -> new HashSet<>()).add(transition.path())) {
            callsByWay.merge(transition.path(), 1, Integer::sum);
        }
        rootsByWay
                .computeIfAbsent(transition.path(), any -> new HashSet<>())
                .add(transition.from().root().name());
        byRoot.computeIfAbsent(transition.from().root().name(), any -> new HashSet<>())
                .add(kind);
    }

    boolean hits(Call call) {
        return ways.containsKey(kind(call));
    }

    boolean hits(Root root, Call call) {
        return byRoot.getOrDefault(root.name(), Set.of()).contains(kind(call));
    }

    boolean hits(Root root) {
        return byRoot.containsKey(root.name());
    }

    /**
     * Chooses so many of some calls. Each way through the patch gets an equal share, or a hunk that most calls run would
     * crowd out a rare one. Of calls that are equally due, the first is taken.
     */
    List<Call> choose(List<Call> from, int count) {
        List<Call> calls = new ArrayList<>(from);
        Map<Call, Double> shares = new HashMap<>();
        List<Call> kinds = new ArrayList<>(calls.stream().map(Aim::kind).toList());
        List<Call> taken = new ArrayList<>();
        while (taken.size() < count && !calls.isEmpty()) {
            Call kind = Collections.min(
                    kinds,
                    Comparator.comparingDouble(
                            one -> (1 + planned.getOrDefault(one, 0)) / shares.computeIfAbsent(one, this::share)));
            planned.merge(kind, 1, Integer::sum);
            int index = kinds.indexOf(kind);
            kinds.remove(index);
            taken.add(calls.remove(index));
        }
        return taken;
    }

    private double share(Call kind) {
        Set<Integer> own = ways.get(kind);
        double share = own == null
                ? 1
                : own.stream()
                        .sorted()
                        .mapToDouble(way -> 1.0 / callsByWay.getOrDefault(way, 1))
                        .sum();
        return slow(kind) ? share / SLOWDOWN : share;
    }

    /** The share of a stage that a root is due. Each way through the patch has an equal one, for the roots that take it. */
    double share(Root root) {
        double ways = rootsByWay.values().stream()
                .filter(roots -> roots.contains(root.name()))
                .mapToDouble(roots -> 1.0 / roots.size())
                .sum();
        return (root.special() ? UNPROVEN / 2 : UNPROVEN) + ways / Math.max(1, rootsByWay.size());
    }

    static boolean slow(Call call) {
        return CallTable.row(call.type()).has(CallRow.Flag.SLOW);
    }

    /** A further stage starts with equal claims. */
    void restart() {
        planned.clear();
    }
}
