package dev.pagetwin.checker.common.report;

import com.google.gson.Gson;
import com.google.gson.GsonBuilder;
import com.samskivert.mustache.Escapers;
import com.samskivert.mustache.Mustache;
import dev.pagetwin.checker.common.host.Resource;
import java.io.Reader;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Renders Mustache templates as self-contained HTML. */
public final class Templates {
    /** HTML escaping keeps the data from closing its script element. */
    private static final Gson GSON = new GsonBuilder().serializeNulls().create();

    private static final Mustache.Compiler COMPILER = Mustache.compiler()
            .withEscaper(text -> Escapers.HTML.escape(Text.visible(text)))
            .strictSections(true)
            .emptyStringIsFalse(true)
            .zeroIsFalse(true);

    private static final Set<String> SHARED_PARTIALS = Set.of("head", "sections");

    private Templates() {}

    /**
     * Renders a template that is a resource beside {@code owner}, with the stylesheet and script inlined. Lines end in
     * LF.
     *
     * @param script the name of a script resource beside {@code owner}, or empty
     */
    public static String page(Class<?> owner, String template, Map<String, Object> model, String script) {
        return page(owner, template, model, script, "");
    }

    /** Renders a template with a stylesheet of its own, which follows the common one. */
    public static String page(
            Class<?> owner, String template, Map<String, Object> model, String script, String stylesheet) {
        String style = Resource.text(Templates.class, "page.css")
                + (stylesheet.isEmpty() ? "" : Resource.text(owner, stylesheet));
        String code = script.isEmpty() ? "" : Resource.text(owner, script);
        Map<String, Object> variables = new HashMap<String, Object>(model);
        variables.putIfAbsent("controls", "");
        variables.put("style", style);
        variables.put("script", code);
        // The Content Security Policy allows only this stylesheet and script, unless the page has a server's controls.
        variables.put("styleHash", hash(style));
        variables.put("scriptHash", hash(code));
        return COMPILER.withLoader(
                        partial -> template(SHARED_PARTIALS.contains(partial) ? Templates.class : owner, partial))
                .compile(template(owner, template))
                .execute(variables);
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
