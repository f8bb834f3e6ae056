package dev.pagetwin.checker.bench.tags;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A benchmark of the stores for saved tags. {@code -Dseed=}, {@code -Dpages=} and {@code -Dgranules=} vary it. */
@Tag("nightly")
class StoreCostsLargeTest {
    @Test
    void everyStoreRestoresWhatItSaved() throws IOException {
        int pages = Integer.getInteger("pages", 100_000);
        StoreCosts costs = new StoreCosts(Long.getLong("seed", 0), pages, Integer.getInteger("granules", 256), 5);
        costs.table().forEach(System.out::println);
    }
}
