package dev.pagetwin.checker.model.proof;

import static dev.pagetwin.checker.model.proof.Smt.and;
import static dev.pagetwin.checker.model.proof.Smt.not;
import static dev.pagetwin.checker.model.proof.Smt.op;
import static dev.pagetwin.checker.model.proof.UnsupportedJava.refuseIf;

import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.BindingPatternTree;
import com.sun.source.tree.BlockTree;
import com.sun.source.tree.ConditionalExpressionTree;
import com.sun.source.tree.EmptyStatementTree;
import com.sun.source.tree.EnhancedForLoopTree;
import com.sun.source.tree.ExpressionStatementTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.IdentifierTree;
import com.sun.source.tree.IfTree;
import com.sun.source.tree.InstanceOfTree;
import com.sun.source.tree.LambdaExpressionTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MemberReferenceTree;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.NewClassTree;
import com.sun.source.tree.ParenthesizedTree;
import com.sun.source.tree.ReturnTree;
import com.sun.source.tree.StatementTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.UnaryTree;
import com.sun.source.tree.VariableTree;
import dev.pagetwin.checker.model.proof.Symbolic.CappedCount;
import dev.pagetwin.checker.model.proof.Symbolic.Elements;
import dev.pagetwin.checker.model.proof.Symbolic.MapEntry;
import dev.pagetwin.checker.model.proof.Symbolic.OptionalTerm;
import dev.pagetwin.checker.model.proof.Symbolic.Special;
import dev.pagetwin.checker.model.proof.Symbolic.TableView;
import dev.pagetwin.checker.model.proof.Symbolic.Term;
import dev.pagetwin.spec.core.StepDisabled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.lang.model.element.Element;
import javax.lang.model.element.ElementKind;
import javax.lang.model.element.ExecutableElement;
import javax.lang.model.element.TypeElement;
import javax.lang.model.element.VariableElement;
import javax.lang.model.type.DeclaredType;
import javax.lang.model.type.TypeKind;
import javax.lang.model.type.TypeMirror;

/**
 * Runs the source of a core on formulas instead of values, from a state about which nothing is known. Whatever is not
 * listed here is refused, such as assignments, arithmetic, casts, {@code while}, {@code throw} and {@code try}.
 */
final class JavaToSmt {
    /** A call in progress. */
    private static final class CallFrame {
        final ExecutableElement method;
        final Symbolic self;
        final Map<Element, Symbolic> locals = new HashMap<>();
        Symbolic result = Special.NOTHING;
        int returns;

        CallFrame(ExecutableElement method, Symbolic self) {
            this.method = method;
            this.self = self;
        }
    }

    final SmtDeclarations declarations;
    final SymbolicTables tables;
    private final CoreSource source;
    private final SymbolicControl control = new SymbolicControl();
    private final SymbolicStreams streams;
    private final Map<Element, TableView> tablesOfCore = new HashMap<>();
    private final Deque<CallFrame> frames = new ArrayDeque<>();

    JavaToSmt(CoreSource source) {
        this.source = source;
        declarations = new SmtDeclarations(source);
        tables = new SymbolicTables(declarations);
        streams = new SymbolicStreams(declarations, control);
        for (Element component : source.core.getRecordComponents()) {
            String name = component.getSimpleName().toString();
            tablesOfCore.put(component, tables.declare(name, component.asType(), /* isWritable= */ true));
        }
    }

    /** Takes a step with any arguments, and returns a formula that holds wherever the step can happen. */
    String take(ExecutableElement step) {
        control.inInvariant = false;
        control.enabled = Smt.TRUE;
        inline(
                step,
                Special.CORE,
                step.getParameters().stream().map(this::unknownArgument).toList());
        return control.enabled;
    }

    /** Returns a formula that holds only where the invariant or lemma is true in the current state. */
    String holds(ExecutableElement invariant) {
        control.inInvariant = true;
        control.enabled = Smt.TRUE;
        List<Symbolic> arguments = invariant.getParameters().isEmpty() ? List.of() : List.of(Special.CORE);
        Symbolic result = tables.readOnly(() -> inline(invariant, Special.CORE, arguments));
        return and(control.enabled, result.formula());
    }

    private Symbolic unknownArgument(VariableElement parameter) {
        String name = "argument." + parameter.getSimpleName();
        if (parameter.asType() instanceof DeclaredType type
                && !type.getTypeArguments().isEmpty()) {
            return tables.declare(name, type, /* isWritable= */ false);
        }
        String sort = declarations.sortOf(parameter.asType());
        return new Term(sort, declarations.function(name, List.of(), sort));
    }

    // ---- Statements

    private Symbolic inline(ExecutableElement method, Symbolic self, List<Symbolic> arguments) {
        refuseIf(frames.stream().anyMatch(frame -> frame.method.equals(method)), "the recursion of " + method);
        refuseIf(method.isVarArgs() || source.bodyOf(method) == null, "the method " + method);
        String callersPath = control.path;
        frames.push(new CallFrame(method, self));
        for (int index = 0; index < arguments.size(); index++) {
            bind(method.getParameters().get(index), arguments.get(index));
        }
        execute(source.bodyOf(method));
        control.path = callersPath;
        return frames.pop().result;
    }

    private void bind(Element variable, Symbolic value) {
        // A stream in a variable could be read after its table has changed, or within a use of itself.
        refuseIf(value instanceof Elements, "a stream or list in the variable " + variable);
        frames.element().locals.put(variable, converted(value, variable.asType()));
    }

    private void execute(StatementTree tree) {
        try {
            switch (tree) {
                case BlockTree block -> block.getStatements().forEach(this::execute);
                case ExpressionStatementTree statement -> evaluate(statement.getExpression());
                case VariableTree variable
                when variable.getInitializer() != null ->
                    bind(source.elementOf(variable), evaluate(variable.getInitializer()));
                case ReturnTree statement -> executeReturn(statement);
                case IfTree branch -> executeIf(branch);
                case EnhancedForLoopTree loop -> executeLoop(loop);
                case EmptyStatementTree _ -> {}
                default -> throw new UnsupportedJava("a statement of the kind " + tree.getKind());
            }
        } catch (UnsupportedJava refusal) {
            throw refusal.at(source.locationOf(tree));
        }
    }

    private void executeReturn(ReturnTree statement) {
        CallFrame frame = frames.element();
        if (statement.getExpression() != null) {
            Symbolic value = converted(evaluate(statement.getExpression()), frame.method.getReturnType());
            frame.result = frame.returns == 0 ? value : Symbolic.choose(control.path, value, frame.result);
        }
        frame.returns++;
        control.path = Smt.FALSE;
    }

    private void executeIf(IfTree branch) {
        String condition = evaluate(branch.getCondition()).formula();
        String before = control.path;
        int returnsBefore = frames.element().returns;
        control.path = and(before, condition);
        execute(branch.getThenStatement());
        String afterThen = control.path;
        control.path = and(before, not(condition));
        if (branch.getElseStatement() != null) {
            execute(branch.getElseStatement());
        }
        control.path = frames.element().returns == returnsBefore ? before : op("or", afterThen, control.path);
    }

    private void executeLoop(EnhancedForLoopTree loop) {
        Symbolic iterable = evaluate(loop.getExpression());
        refuseIf(!(iterable instanceof TableView || iterable instanceof Elements), "a loop over this value");
        Elements elements = iterable instanceof TableView view ? tables.elementsOf(view) : (Elements) iterable;
        refuseIf(!elements.element().equals(elements.key()), "a loop over anything but the keys of a table");
        int returnsBefore = frames.element().returns;
        tables.loop(
                iterable,
                elements,
                () -> control.forEach(elements, () -> {
                    bind(source.elementOf(loop.getVariable()), elements.key());
                    execute(loop.getStatement());
                    return Special.NOTHING;
                }));
        refuseIf(frames.element().returns != returnsBefore, "a return in a loop");
    }

    // ---- Expressions

    private Symbolic evaluate(ExpressionTree tree) {
        Symbolic value = switch (tree.getKind()) {
            case NULL_LITERAL -> Special.NULL;
            case INT_LITERAL, BOOLEAN_LITERAL -> constant(((LiteralTree) tree).getValue());
            case PARENTHESIZED -> evaluate(((ParenthesizedTree) tree).getExpression());
            case IDENTIFIER, MEMBER_SELECT -> variable(tree);
            case LOGICAL_COMPLEMENT ->
                Term.bool(not(evaluate(((UnaryTree) tree).getExpression()).formula()));
            case CONDITIONAL_AND, CONDITIONAL_OR -> shortCircuit((BinaryTree) tree);
            case EQUAL_TO -> compare("=", (BinaryTree) tree);
            case NOT_EQUAL_TO -> compare("distinct", (BinaryTree) tree);
            case GREATER_THAN -> compare(">", (BinaryTree) tree);
            case GREATER_THAN_EQUAL -> compare(">=", (BinaryTree) tree);
            case LESS_THAN -> compare("<", (BinaryTree) tree);
            case LESS_THAN_EQUAL -> compare("<=", (BinaryTree) tree);
            case CONDITIONAL_EXPRESSION -> conditional((ConditionalExpressionTree) tree);
            case INSTANCE_OF -> instanceOf((InstanceOfTree) tree);
            case NEW_CLASS -> newRecord((NewClassTree) tree);
            case METHOD_INVOCATION -> invoke((MethodInvocationTree) tree);
            default -> throw new UnsupportedJava("an expression of the kind " + tree.getKind());
        };
        return converted(value, source.typeOf(tree));
    }

    /** Java converts to a primitive type silently. Unboxing may throw, and a widened int is no longer an Integer. */
    private static Symbolic converted(Symbolic value, TypeMirror type) {
        TypeKind kind = type.getKind();
        if (!kind.isPrimitive() || value == Special.NOTHING || kind == TypeKind.LONG && value instanceof CappedCount) {
            return value;
        }
        refuseIf(kind != TypeKind.INT && kind != TypeKind.BOOLEAN, "the type " + type);
        return value.nonNull();
    }

    private static Term constant(Object value) {
        if (value instanceof Integer number) {
            return new Term(Smt.INT, number < 0 ? op("-", Long.toString(-(long) number)) : number.toString());
        }
        refuseIf(!(value instanceof Boolean), "the constant " + value);
        return Term.bool(value.toString());
    }

    private Symbolic variable(ExpressionTree name) {
        if (name instanceof IdentifierTree identifier && identifier.getName().contentEquals("this")) {
            return frames.element().self;
        }
        if (!(source.elementOf(name) instanceof VariableElement variable)) {
            throw new UnsupportedJava("this use of " + name);
        }
        if (variable.getKind() != ElementKind.FIELD && frames.element().locals.containsKey(variable)) {
            return frames.element().locals.get(variable);
        }
        Symbolic owner = ownerOf(name);
        if (variable.getConstantValue() != null) {
            return constant(variable.getConstantValue());
        }
        Element component = componentNamedLike(variable);
        refuseIf(component == null, variable + ", which is neither a constant nor a record component");
        return read(owner, component);
    }

    /** The object before the dot of a field or method, which is {@code this} if there is no dot. */
    private Symbolic ownerOf(ExpressionTree member) {
        if (!(member instanceof MemberSelectTree select)) {
            return frames.element().self;
        }
        ExpressionTree owner = select.getExpression();
        boolean isName = owner instanceof IdentifierTree || owner instanceof MemberSelectTree;
        return isName && source.elementOf(owner) instanceof TypeElement ? Special.NOTHING : evaluate(owner);
    }

    /** The component that a field or accessor of one of the core's records stands for, or null. */
    private Element componentNamedLike(Element member) {
        TypeElement owner = (TypeElement) member.getEnclosingElement();
        for (Element component : owner.getRecordComponents()) {
            if (source.declares(owner) && component.getSimpleName().equals(member.getSimpleName())) {
                return component;
            }
        }
        return null;
    }

    private Symbolic read(Symbolic owner, Element component) {
        return owner == Special.CORE
                ? tablesOfCore.get(component)
                : declarations.componentOf(owner.nonNull(), component);
    }

    private Term shortCircuit(BinaryTree tree) {
        boolean isAnd = tree.getKind() == Tree.Kind.CONDITIONAL_AND;
        String left = evaluate(tree.getLeftOperand()).formula();
        Symbolic right = control.when(isAnd ? left : not(left), () -> evaluate(tree.getRightOperand()));
        return Term.bool(op(isAnd ? "and" : "or", left, right.formula()));
    }

    private Term compare(String operator, BinaryTree tree) {
        refuseIf(
                !source.typeOf(tree.getLeftOperand()).getKind().isPrimitive()
                        && !source.typeOf(tree.getRightOperand()).getKind().isPrimitive(),
                "a comparison of two references");
        Symbolic left = evaluate(tree.getLeftOperand());
        Term right = evaluate(tree.getRightOperand()).nonNull();
        if (left instanceof CappedCount count) {
            refuseIf(!right.smt().matches("0|1"), "a comparison of a count with anything but 0 or 1");
            return Term.bool(op(operator, count.smt(), right.smt()));
        }
        return Term.bool(op(operator, left.nonNull().smtOfSort(right.sort()), right.smt()));
    }

    private Term conditional(ConditionalExpressionTree tree) {
        String condition = evaluate(tree.getCondition()).formula();
        Symbolic then = control.when(condition, () -> evaluate(tree.getTrueExpression()));
        Symbolic otherwise = control.when(not(condition), () -> evaluate(tree.getFalseExpression()));
        return Symbolic.choose(condition, then, otherwise);
    }

    private Term instanceOf(InstanceOfTree tree) {
        if (!(tree.getPattern() instanceof BindingPatternTree pattern)) {
            throw new UnsupportedJava("an instanceof without a variable");
        }
        Term value = evaluate(tree.getExpression()).nullable();
        Element variable = source.elementOf(pattern.getVariable());
        bind(variable, value.withoutNull());
        String isOfType = op("_ is", declarations.constructorOf(variable.asType()));
        return Term.bool(and(value.present(), op(isOfType, value.smtOfSort(declarations.sortOf(variable.asType())))));
    }

    private Term newRecord(NewClassTree tree) {
        TypeMirror type = source.typeOf(tree);
        String constructor = declarations.constructorOf(type);
        String[] components = tree.getArguments().stream()
                .map(argument -> evaluate(argument).nonNull().smt())
                .toArray(String[]::new);
        return new Term(declarations.sortOf(type), op(constructor, components));
    }

    // ---- Calls

    private Symbolic invoke(MethodInvocationTree tree) {
        ExecutableElement method = (ExecutableElement) source.elementOf(tree.getMethodSelect());
        String name = method.getSimpleName().toString();
        Symbolic target = ownerOf(tree.getMethodSelect());
        if (tree.getArguments().size() == 1 && isFunction(tree.getArguments().get(0))) {
            ExpressionTree function = tree.getArguments().get(0);
            if (target instanceof Elements elements) {
                return streams.callWithFunction(elements, name, apply(function, elements));
            }
            if (target instanceof TableView view && name.equals("removeIf")) {
                tables.removeIf(view, elements -> apply(function, elements).formula(), control.path);
                return Special.NOTHING;
            }
        }
        List<Symbolic> arguments = new ArrayList<>();
        tree.getArguments().forEach(argument -> arguments.add(evaluate(argument)));
        return call(target, method, arguments);
    }

    private static boolean isFunction(ExpressionTree tree) {
        return tree instanceof LambdaExpressionTree || tree instanceof MemberReferenceTree;
    }

    /** The result of a lambda or method reference for an element. */
    private Symbolic apply(ExpressionTree function, Elements elements) {
        return tables.readOnly(() -> {
            if (function instanceof MemberReferenceTree reference) {
                Symbolic target = evaluate(reference.getQualifierExpression());
                ExecutableElement method = (ExecutableElement) source.elementOf(reference);
                if (target instanceof Term) {
                    // Java checks the target at once, even if the stream is empty.
                    target.nonNull();
                }
                return control.forEachLazily(elements, () -> call(target, method, List.of(elements.element())));
            }
            LambdaExpressionTree lambda = (LambdaExpressionTree) function;
            if (lambda.getParameters().size() != 1 || !(lambda.getBody() instanceof ExpressionTree body)) {
                throw new UnsupportedJava("a lambda with a block, or without exactly one parameter");
            }
            bind(source.elementOf(lambda.getParameters().get(0)), elements.element());
            return control.forEachLazily(elements, () -> evaluate(body));
        });
    }

    private Symbolic call(Symbolic target, ExecutableElement method, List<Symbolic> arguments) {
        String name = method.getSimpleName().toString();
        if (CoreSource.isStatic(method)) {
            return source.declares(method) ? inline(method, Special.NOTHING, arguments) : require(method, arguments);
        } else if (target instanceof TableView view) {
            return tables.call(view, name, arguments, control.path);
        } else if (target instanceof Elements elements) {
            return streams.call(elements, name, arguments);
        } else if (target instanceof MapEntry entry && name.matches("getKey|getValue")) {
            return name.equals("getKey") ? entry.key() : entry.value();
        } else if (target instanceof OptionalTerm optional && name.equals("orElse")) {
            return Symbolic.choose(optional.value().present(), optional.value().withoutNull(), arguments.get(0));
        } else if (name.equals("equals")) {
            return Term.bool(target.nonNull().isEqualTo(arguments.get(0)));
        } else if (componentNamedLike(method) != null) {
            return read(target, componentNamedLike(method));
        }
        refuseIf(!source.declares(method), "the method " + method);
        return inline(method, target == Special.CORE ? target : target.nonNull(), arguments);
    }

    /** Lemmas cannot see {@code required}, and use {@code requireNonNull}. Either makes an invariant false. */
    private Symbolic require(ExecutableElement method, List<Symbolic> arguments) {
        String name = SmtDeclarations.nameOf((TypeElement) method.getEnclosingElement()) + "." + method.getSimpleName();
        if (name.equals(StepDisabled.class.getName() + ".require")) {
            control.require(arguments.get(0).formula());
            return Special.NOTHING;
        }
        boolean isRequired = name.equals(StepDisabled.class.getName() + ".required")
                || control.inInvariant && name.equals(Objects.class.getName() + ".requireNonNull");
        refuseIf(!isRequired || arguments.size() != 1, "the method " + name);
        Term value = arguments.get(0).nullable();
        control.require(value.present());
        return value.withoutNull();
    }
}
