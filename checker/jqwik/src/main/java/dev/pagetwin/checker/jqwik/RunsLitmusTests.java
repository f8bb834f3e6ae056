package dev.pagetwin.checker.jqwik;

import java.nio.file.Path;
import org.apiguardian.api.API;

/**
 * A test class that runs litmus tests. The module of pagetwin-linux has the base class for such tests. Through this
 * interface, {@link UnusedTestFileFinder} can tell that a project has such a test, without depending on that module.
 */
@API(status = API.Status.INTERNAL, since = "4.0")
public interface RunsLitmusTests {
    /** Where a project keeps its litmus tests. */
    Path DEFAULT_DIRECTORY = Path.of("src", "test", "litmus");

    /** The name of the method that runs them, and prints its own verdict. */
    String TEST = "litmusTestsPass";

    /** The directory whose litmus tests this class runs. */
    @API(status = API.Status.INTERNAL, since = "4.0")
    Path directory();
}
