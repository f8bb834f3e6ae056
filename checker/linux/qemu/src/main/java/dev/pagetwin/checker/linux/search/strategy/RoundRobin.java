package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.JobResult;
import dev.pagetwin.checker.linux.search.Source;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

/** Smooth weighted round-robin over sources: weights of 2 and 1 give the order A, B, A, and not A, A, B. */
final class RoundRobin implements Source {
    private static final class Member {
        final int weight;
        final Source source;

        int credit;

        Member(int weight, Source source) {
            this.weight = weight;
            this.source = source;
        }
    }

    private final List<Member> members = new ArrayList<>();

    /** Results come in the order of the jobs. */
    private final Deque<Source> awaitingResult = new ArrayDeque<>();

    private @Nullable Source fallback;
    private int totalWeight;

    RoundRobin add(int weight, Source source) {
        members.add(new Member(weight, source));
        totalWeight += weight;
        return this;
    }

    /** The fallback gets the turns for which another source has no job. Without one, they are skipped. */
    RoundRobin addFallback(int weight, Source source) {
        fallback = source;
        return add(weight, source);
    }

    @Override
    public @Nullable Job next() {
        Source substitute = fallback;
        for (int turn = 0; turn < totalWeight; turn++) {
            Source source = takeTurn();
            Job job = source.next();
            if (job == null && substitute != null) {
                source = substitute;
                job = source.next();
            }
            if (job != null) {
                awaitingResult.add(source);
                return job;
            }
        }
        return null;
    }

    private Source takeTurn() {
        Member richest = members.get(0);
        for (Member member : members) {
            member.credit += member.weight;
            if (member.credit > richest.credit) {
                richest = member;
            }
        }
        richest.credit -= totalWeight;
        return richest.source;
    }

    @Override
    public void learn(Job job, JobResult result) {
        awaitingResult.remove().learn(job, result);
    }

    @Override
    public long possibleTests() {
        return members.stream()
                .mapToLong(member -> member.source.possibleTests())
                .sum();
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        Map<String, Long> leftOut = new LinkedHashMap<>();
        members.forEach(member -> leftOut.putAll(member.source.testsLeftOut()));
        return leftOut;
    }
}
