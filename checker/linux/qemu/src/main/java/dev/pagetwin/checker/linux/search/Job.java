package dev.pagetwin.checker.linux.search;

/**
 * A batch of tests. Its result must depend only on the job and the kernels, so that it can run anywhere and be
 * repeated. Each implementation must be a record, because jobs are sent to a cluster as JSON.
 */
public interface Job {
    void run(Worker worker);
}
