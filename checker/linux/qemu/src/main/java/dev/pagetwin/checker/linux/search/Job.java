package dev.pagetwin.checker.linux.search;

/**
 * The unit of work of a search. A job runs tests on the kernels of a {@link Worker}, and adds to the worker's
 * {@link JobResult}.
 *
 * <p>The result must depend only on the job and the kernels, so that a job can run on any machine, and can be repeated.
 * Each implementation must be a record, because jobs are sent to a cluster as JSON.
 */
public interface Job {
    void run(Worker worker);
}
