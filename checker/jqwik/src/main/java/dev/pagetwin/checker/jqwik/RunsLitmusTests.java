package dev.pagetwin.checker.jqwik;

import java.nio.file.Path;
import org.apiguardian.api.API;

/**
 * A test class that runs litmus tests. Lets {@link UnusedTestFileFinder} recognise one without depending on
 * pagetwin-linux, which has the base class.
 */
@API(status = API.Status.INTERNAL, since = "4.0")
public interface RunsLitmusTests {
    Path DEFAULT_DIRECTORY = Path.of("src", "test", "litmus");

    /** The name of the method that runs them, and prints its own verdict. */
    String TEST = "litmusTestsPass";

    @API(status = API.Status.INTERNAL, since = "4.0")
    Path directory();
}
