package dev.pagetwin.checker.common.report;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.samskivert.mustache.Escapers;
import com.samskivert.mustache.Mustache;
import com.samskivert.mustache.Template;
import dev.pagetwin.checker.common.host.Resource;
import dev.pagetwin.checker.common.text.Text;
import java.io.Reader;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Renders Mustache templates as HTML pages that contain their own stylesheet and script. */
public final class Templates {
    /** Gson escapes angle brackets by default, so embedded JSON cannot close its script element. */
    private static final Gson GSON = new GsonBuilder().serializeNulls().create();

    private static final Mustache.Compiler COMPILER = Mustache.compiler()
            .withEscaper(text -> Escapers.HTML.escape(Text.escapeInvisible(text)))
            .strictSections(true)
            .emptyStringIsFalse(true)
            .zeroIsFalse(true);

    private static final Set<String> SHARED_PARTIALS = Set.of("head", "sections");

    private static final Map<Resources, Layout> LAYOUTS = new ConcurrentHashMap<>();

    private record Resources(Class<?> owner, String template, String script, String stylesheet) {}

    /** What all pages of one kind share. */
    private record Layout(Template template, Map<String, String> inlined) {}

    private Templates() {}

    /**
     * Inlines the common stylesheet and {@code script}, if that is not empty. The template (named without
     * {@code .mustache}) and the script are resources beside {@code owner}. Lines end in LF.
     */
    public static String page(Class<?> owner, String template, Map<String, Object> model, String script) {
        return page(owner, template, model, script, /* stylesheet= */ "");
    }

    public static String page(
            Class<?> owner, String template, Map<String, Object> model, String script, String stylesheet) {
        Layout layout = LAYOUTS.computeIfAbsent(new Resources(owner, template, script, stylesheet), Templates::load);
        Map<String, Object> variables = new HashMap<String, Object>(model);
        // Only a page of "pagetwin show --serve" has controls.
        variables.putIfAbsent("controls", "");
        variables.putAll(layout.inlined());
        return layout.template().execute(variables);
    }

    private static Layout load(Resources resources) {
        Class<?> owner = resources.owner();
        String style = Resource.text(Templates.class, "page.css")
                + (resources.stylesheet().isEmpty() ? "" : Resource.text(owner, resources.stylesheet()));
        String script = resources.script().isEmpty() ? "" : Resource.text(owner, resources.script());
        Mustache.TemplateLoader partials =
                name -> template(SHARED_PARTIALS.contains(name) ? Templates.class : owner, name);
        return new Layout(
                COMPILER.withLoader(partials).compile(template(owner, resources.template())),
                // The page's Content Security Policy lists the hashes, to allow the inlined stylesheet and script.
                Map.of("style", style, "script", script, "styleHash", hash(style), "scriptHash", hash(script)));
    }

    /** One-line JSON, safe inside a script element. */
    public static String jsonForScript(Object value) {
        return GSON.toJson(Json.of(value));
    }

    private static String hash(String text) {
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
            return "sha256-" + Base64.getEncoder().encodeToString(digest);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Reader template(Class<?> owner, String name) {
        return new StringReader(Resource.text(owner, name + ".mustache"));
    }
}
