package dev.pagetwin.checker.jqwik;

import java.util.Map;
import java.util.function.BooleanSupplier;
import net.jqwik.api.Reporter;

/**
 * Leaves out what jqwik would print about chains: two tables of over a hundred lines, and a report that repeats the
 * failure.
 *
 * @param hidesTables asked for each table of {@link LockstepChains#OPERATIONS} or {@link LockstepChains#PRESETS}
 * @param hidesResult asked for jqwik's report on the property
 */
record QuietReporter(Reporter shown, BooleanSupplier hidesTables, BooleanSupplier hidesResult) implements Reporter {
    /** The line above the tries and the seed in jqwik's report on a property. */
    private static final String RESULT_HEADING = "-----jqwik-----";

    @Override
    public void publishValue(String key, String value) {
        boolean isTable = key.endsWith(") " + LockstepChains.OPERATIONS) || key.endsWith(") " + LockstepChains.PRESETS);
        if (isTable && hidesTables.getAsBoolean()) {
            return;
        }
        boolean isHiddenResult = value.contains(RESULT_HEADING) && hidesResult.getAsBoolean();
        if (!isHiddenResult) {
            shown.publishValue(key, value);
        }
    }

    @Override
    public void publishReport(String key, Object object) {
        shown.publishReport(key, object);
    }

    @Override
    public void publishReports(String key, Map<String, Object> objects) {
        shown.publishReports(key, objects);
    }
}
