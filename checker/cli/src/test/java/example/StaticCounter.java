package example;

import java.util.function.Consumer;

/** Fails only after earlier runs in the same JVM, and cannot save its state. */
public class StaticCounter extends SlotTags {
    private static int instances;
    private final int number = ++instances;

    @Override
    public void leakedTags(Consumer<String> report) {
        if (number > 5) {
            report.accept("tags of an earlier run");
        }
    }

    @Override
    public boolean canSave() {
        return false;
    }
}
