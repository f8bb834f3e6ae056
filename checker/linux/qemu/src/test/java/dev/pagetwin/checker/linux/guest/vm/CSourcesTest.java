package dev.pagetwin.checker.linux.guest.vm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class CSourcesTest {
    private static final Pattern DEFINITION = Pattern.compile("(?m)^static [^;{=(]*?(\\w+)\\([^;{]*\\)\n\\{");
    private static final Pattern CALL = Pattern.compile("\\b([a-z]\\w*)\\(");

    @Test
    void noHeaderIncludesItselfThroughOthers() {
        for (CSources sources : CSources.values()) {
            for (String file : sources.files().keySet()) {
                for (String header : sources.includes(file)) {
                    assertFalse(
                            sources.withIncludes(header).contains(file),
                            file + " and " + header + " include each other");
                }
            }
        }
    }

    /** Without this rule, a forward declaration or the order of includes could hide a cycle. */
    @Test
    void eachExecutorFileIncludesTheHeadersWhoseFunctionsItCalls() {
        Map<String, String> files = CSources.EXECUTOR.files();
        Map<String, String> definedIn = new HashMap<>();
        files.forEach((file, text) ->
                DEFINITION.matcher(text).results().forEach(function -> definedIn.put(function.group(1), file)));
        assertEquals("calls.h", definedIn.get("make_call"));
        // host.h is an interface, which the executor and each reproducer implement.
        definedIn.put("exchange", "host.h");
        files.forEach((file, text) -> {
            List<String> visible = CSources.EXECUTOR.withIncludes(file);
            CALL.matcher(text.replaceAll("(?s)/\\*.*?\\*/", "")).results().forEach(call -> {
                String home = definedIn.getOrDefault(call.group(1), file);
                assertTrue(visible.contains(home), file + " calls " + call.group(1) + "() without including " + home);
            });
        });
    }
}
