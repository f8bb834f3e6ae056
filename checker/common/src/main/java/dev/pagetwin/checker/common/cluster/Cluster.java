package dev.pagetwin.checker.common.cluster;

import java.io.IOException;
import java.io.Serializable;
import java.util.List;
import java.util.function.UnaryOperator;

/** A connection to a compute cluster. */
public interface Cluster extends AutoCloseable {
    /** A description for reports. */
    String words();

    /** The number of shards that work is divided into. */
    int shards();

    /**
     * Runs each job at least once; returns the results in job order.
     *
     * @throws IOException if the cluster fails
     */
    <T extends Serializable> List<T> run(List<? extends Job<T>> jobs) throws IOException;

    /** The number of jobs that the workers can run at a time. */
    int cores();

    /** Sends data to each worker only once. Jobs can carry the result, and run it to get the data. */
    Job<byte[]> share(byte[] data);

    /** Lets running jobs call a function in this process, until the callback is closed here. */
    Callback callback(UnaryOperator<String> handler);

    @Override
    void close();

    /** A function of the driver that a job can carry. */
    interface Callback extends Serializable, AutoCloseable {
        String call(String message);

        @Override
        void close();
    }

    /** A job for a remote worker. */
    @FunctionalInterface
    interface Job<T extends Serializable> extends Serializable {
        T run();
    }
}
