package dev.pagetwin.checker.linux.search.strategy;

import dev.pagetwin.checker.linux.search.Job;
import dev.pagetwin.checker.linux.search.Source;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import org.checkerframework.checker.nullness.qual.Nullable;

final class QueuedJobs implements Source {
    private final String description;
    private final Deque<Job> jobs = new ArrayDeque<>();

    /** {@code description} is the report's name for the jobs that are left over. */
    QueuedJobs(String description) {
        this.description = description;
    }

    void addFirst(Job job) {
        jobs.addFirst(job);
    }

    void addLast(Job job) {
        jobs.addLast(job);
    }

    @Override
    public @Nullable Job next() {
        return jobs.poll();
    }

    @Override
    public Map<String, Long> testsLeftOut() {
        return Map.of(description, (long) jobs.size());
    }
}
