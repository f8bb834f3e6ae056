package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.common.stop.Unsupported;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.checkerframework.checker.nullness.qual.Nullable;

/**
 * Remembers whether a task has thrown {@link Unsupported}. Spark runs a failed task again, and a design that is not
 * deterministic may then pass, so the error would be lost.
 */
final class RefusedTasks extends SparkListener {
    private volatile @Nullable String reason;

    @Override
    public void onTaskEnd(SparkListenerTaskEnd task) {
        if (task.reason() instanceof ExceptionFailure failure
                && failure.className().equals(Unsupported.class.getName())) {
            reason = failure.description();
        }
    }

    /** @throws Unsupported if a task has thrown it */
    void check(JavaSparkContext spark) throws TimeoutException {
        spark.sc().listenerBus().waitUntilEmpty(TimeUnit.HOURS.toMillis(1));
        String refusal = reason;

        if (refusal != null) {
            throw new Unsupported(refusal);
        }
    }
}
