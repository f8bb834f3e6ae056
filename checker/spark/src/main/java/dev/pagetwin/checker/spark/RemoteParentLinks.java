package dev.pagetwin.checker.spark;

import dev.pagetwin.checker.model.explore.engine.ParentLookup.ParentLink;
import dev.pagetwin.checker.model.explore.engine.Slice;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.api.java.JavaRDD;

/**
 * For each state of a {@link SparkSearch}, the state from which it was reached. The links stay on the executors, and
 * the driver fetches them one by one to rebuild a failure's steps.
 */
final class RemoteParentLinks {
    private final int hashPartitions;

    private final List<JavaRDD<byte[][]>> linksByLevel = new ArrayList<>();

    RemoteParentLinks(int hashPartitions) {
        this.hashPartitions = hashPartitions;
    }

    void addLevel(JavaRDD<byte[][]> links) {
        linksByLevel.add(links);
    }

    /** {@code position} identifies the state within its level, and includes its hash partition. */
    ParentLink fetch(int level, long position) {
        JavaRDD<byte[][]> links = linksByLevel.get(level);
        int slices = links.getNumPartitions();
        // Spark serialises the lambda below, so it must use this copy instead of the field.
        int partitions = hashPartitions;
        int[] owningSlice = {Slice.ownerOfPosition(position, slices, partitions)};
        // Look the link up on the executor, so that only this link travels to the driver.
        JavaRDD<long[]> lookup =
                links.map(linksOfSlice -> encode(Slice.findParentLink(linksOfSlice, position, slices, partitions)));
        List<long[]> found = lookup.collectPartitions(owningSlice)[0];
        return decode(found.get(0));
    }

    /** A link travels as two numbers: the parent's position, and the state's index among the parent's successors. */
    private static long[] encode(ParentLink link) {
        return new long[] {link.parent(), link.ordinal()};
    }

    private static ParentLink decode(long[] numbers) {
        return new ParentLink(numbers[0], (int) numbers[1]);
    }

    void unpersist() {
        linksByLevel.forEach(links -> links.unpersist(/* blocking= */ false));
    }
}
