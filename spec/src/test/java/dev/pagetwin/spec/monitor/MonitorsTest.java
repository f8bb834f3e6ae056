package dev.pagetwin.spec.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MonitorsTest {
    @ParameterizedTest
    @ValueSource(classes = {TagMonitors.class, TlbMonitors.class, RaceMonitors.class})
    void everyMonitorIsListed(Class<?> group) throws IllegalAccessException {
        for (Field field : group.getDeclaredFields()) {
            if (field.getType() == Monitor.class) {
                assertThat(Monitors.DECLARED)
                        .withFailMessage("Monitors.DECLARED lacks %s", field.getName())
                        .contains((Monitor) field.get(null));
            }
        }
    }
}
