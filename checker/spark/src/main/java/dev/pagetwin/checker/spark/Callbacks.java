package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.common.cluster.Cluster;
import dev.pagetwin.checker.common.cluster.ClusterException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.apache.spark.api.plugin.DriverPlugin;
import org.apache.spark.api.plugin.ExecutorPlugin;
import org.apache.spark.api.plugin.PluginContext;
import org.apache.spark.api.plugin.SparkPlugin;
import org.checkerframework.checker.nullness.qual.Nullable;

/** A Spark plugin that lets a job on an executor call a handler in the driver, over Spark's own connection. */
public final class Callbacks implements SparkPlugin {
    /** On the driver: the open handlers by id. */
    private static final Map<String, UnaryOperator<String>> HANDLERS = new ConcurrentHashMap<>();

    /** On an executor: its connection to the driver, once Spark has loaded the plugin. */
    private static volatile @Nullable PluginContext executorContext;

    /** A job takes the handle to its executor, and the driver closes it at the end. */
    private record Handle(String id) implements Cluster.Callback {
        private static final long serialVersionUID = 1L;

        /**
         * @throws IllegalStateException if the executor has not loaded pagetwin's plugin
         * @throws UncheckedIOException if the call to the driver fails
         */
        @Override
        public String call(String message) {
            PluginContext context = executorContext;
            if (context == null) {
                throw new IllegalStateException("this executor has not loaded pagetwin's plugin");
            }
            try {
                return (String) context.ask(new String[] {id, message});
            } catch (Exception e) {
                throw new UncheckedIOException(
                        new ClusterException("an executor cannot call the driver: " + SparkEngine.firstLine(e)));
            }
        }

        @Override
        public void close() {
            HANDLERS.remove(id);
        }
    }

    static Cluster.Callback open(UnaryOperator<String> handler) {
        Handle handle = new Handle(UUID.randomUUID().toString());
        HANDLERS.put(handle.id(), handler);
        return handle;
    }

    @Override
    public DriverPlugin driverPlugin() {
        return new DriverPlugin() {
            @Override
            public Object receive(Object message) {
                String[] parts = (String[]) message;
                String id = parts[0];
                String text = parts[1];
                UnaryOperator<String> handler = HANDLERS.get(id);
                if (handler == null) {
                    throw new IllegalStateException("the job has ended");
                }
                return handler.apply(text);
            }
        };
    }

    @Override
    public ExecutorPlugin executorPlugin() {
        return new ExecutorPlugin() {
            @Override
            public void init(PluginContext context, Map<String, String> settings) {
                executorContext = context;
            }
        };
    }
}
