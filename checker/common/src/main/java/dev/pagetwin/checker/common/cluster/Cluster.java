package dev.pagetwin.checker.common.cluster;

import java.io.IOException;
import java.io.Serializable;
import java.util.List;
import java.util.function.UnaryOperator;

/** A connection to a compute cluster. This process is the driver, and sends serializable jobs to the workers. */
public interface Cluster extends AutoCloseable {
    String words();

    /** The most shards that work is divided into. */
    int shards();

    /**
     * Runs each job at least once; returns the results in job order.
     *
     * @throws IOException if the cluster fails
     */
    <T extends Serializable> List<T> run(List<? extends Job<T>> jobs) throws IOException;

    /** The number of jobs that the workers can run at a time. */
    int cores();

    /** Sends data to each worker only once. Jobs can hold the small handle, whose {@code run} gives the data. */
    Job<byte[]> share(byte[] data);

    /** Lets running jobs call a function in this process, until the callback is closed here. */
    Callback callback(UnaryOperator<String> handler);

    @Override
    void close();

    interface Callback extends Serializable, AutoCloseable {
        String call(String message);

        @Override
        void close();
    }

    @FunctionalInterface
    interface Job<T extends Serializable> extends Serializable {
        T run();
    }
}
