package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.common.cluster.ClusterException;
import java.io.IOException;
import org.apache.spark.SparkException;

/** Finds out why a Spark job has failed: because of the cluster, or because of pagetwin's own code. */
final class SparkFailures {
    private SparkFailures() {}

    /**
     * Turns the failure of a Spark job into the exception to throw. Spark wraps what a task throws, so this method
     * looks through the causes:
     *
     * <ul>
     *   <li>A {@code ClusterException} is returned as it is.
     *   <li>An unchecked exception from pagetwin's own code is thrown again.
     *   <li>A failure of Spark itself is returned as a {@code ClusterException} with a one-line message.
     * </ul>
     *
     * <p>The parameter is any {@code Exception} because Spark is written in Scala, which does not declare checked
     * exceptions.
     */
    static IOException toIOExceptionOrRethrow(Exception e) {
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof ClusterException known) {
                return known;
            }
            // A wrapper around a ClusterException is skipped: the next iteration returns that ClusterException.
            boolean isWrapper = cause.getCause() instanceof ClusterException;
            if (cause instanceof RuntimeException own && !isWrapper && isOurs(own)) {
                throw own;
            }
        }
        if (e instanceof SparkException || e instanceof IOException) {
            return new ClusterException("the cluster job failed: " + SparkEngine.firstLine(e));
        }
        if (e instanceof RuntimeException unchecked) {
            throw unchecked;
        }
        return new IOException(e);
    }

    /** Whether pagetwin's own code has thrown the exception. */
    private static boolean isOurs(RuntimeException e) {
        StackTraceElement[] trace = e.getStackTrace();
        return trace.length > 0 && trace[0].getClassName().startsWith("dev.pagetwin.");
    }
}
