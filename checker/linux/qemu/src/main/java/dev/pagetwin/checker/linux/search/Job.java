package dev.pagetwin.checker.linux.search;

/**
 * The unit of work. What it reports to its worker is a function of the job and the kernels, so it can run anywhere, and
 * again. It is a record, which a cluster gets as JSON.
 */
public interface Job {
    void run(Worker worker);
}
