package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.common.cluster.ClusterException;
import java.io.IOException;
import org.apache.spark.SparkException;

/** Finds out why a Spark job has failed: because of the cluster, or because of pagetwin's own code. */
final class SparkFailures {
    private SparkFailures() {}

    /**
     * Rethrows an unchecked cause from pagetwin's own code, and otherwise returns a {@code ClusterException}. It takes
     * any {@code Exception}, because Spark's Scala does not declare checked ones.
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

    private static boolean isOurs(RuntimeException e) {
        StackTraceElement[] trace = e.getStackTrace();
        return trace.length > 0 && trace[0].getClassName().startsWith("dev.pagetwin.");
    }
}
