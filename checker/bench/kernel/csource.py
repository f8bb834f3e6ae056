"""Finds functions and statements in the kernel's source. It relies on the kernel's coding style."""
import collections
import re

from cases import BadInput

NOT_CODE = r'''(?ms)/\*.*?\*/|//[^\n]*|"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|^[ \t]*#(\\\n|[^\n])*'''
FUNCTION = r'(?ms)^(?P<head>\w[^;{}]*\))\s*\{$(?P<body>.*?)^}'
DECLARATION = (r'(?!return\b|goto\b)\w+[\s*]+\w|\w+ \(\*|guard\('
               r'|[A-Z_]*(DEFINE|DECLARE|LIST_HEAD|_STATE|_ITERATOR)\w*(?<!INIT_LIST_HEAD)\(')
DIAGNOSTIC = r'\b(\w*(BUG|WARN|assert|ASSERT|lockdep)\w*|might_\w+|printk\w*|pr_\w+|dump_\w+|trace_\w+)\('
BETWEEN_STATEMENTS = re.compile(r'([\s{};]|(else|do|fallthrough)\b|case\b[^:]*:|\w+:)*')
CONTROL = re.compile(r'(if|while|for|switch|scoped_guard|\w*for_?each\w*|for_next\w*)\s*(?=\()')

# A possible mutation. Its line counts from the function's opening brace; start and end are offsets in the file.
Site = collections.namedtuple('Site', 'operation function line start end')


def read(path):
    if not path.is_file():
        raise BadInput(f'{path}: found no file, expected a source file of Linux')
    return path.read_text('latin-1')


def find_function(text, name):
    """The match of the first definition in C or assembly, from the line with its name to its end."""
    match = re.search(rf'(?ms)^((\w[^\n]*)?(\b{name}\(|DEFINE\d\({name},)[^;{{]*\{{.*?^}}'
                      rf'|SYM_FUNC_START\({name}\).*?SYM_FUNC_END)', text)
    if not match:
        raise BadInput(f'found no function {name}, expected its definition')
    return match


def closing(code, start):
    """The position after the bracket that closes the one at start."""
    depth = 0
    for bracket in re.compile(r'[(){}]').finditer(code, start):
        depth += 1 if bracket[0] in '({' else -1
        if not depth:
            return bracket.end()
    return len(code)


def mutations(code, at, end):
    """Yields the operation, start and end of each possible mutation of a function's body."""
    while (start := BETWEEN_STATEMENTS.match(code, at).end()) < end:
        if head := CONTROL.match(code, start):
            at = closing(code, head.end())
            if head[1] in ('if', 'while'):
                yield 'negate', head.end(), at
            continue
        at = start
        while at < end and code[at] != ';':
            at = closing(code, at) if code[at] in '({' else at + 1
        last_return = re.match(r'return\b', code[start:at]) and not code[at + 1:end].strip()
        if not last_return and not re.match(DECLARATION, code[start:at]):
            yield 'drop', start, at


def sites(text):
    """Leaves out declarations, assertions, logging, trace points, __init code, and a function's last `return`."""
    code = re.sub(NOT_CODE, lambda match: re.sub('.', ' ', match[0]), text)
    for function in re.finditer(FUNCTION, code):
        if not re.search(r'\b__(mem)?init\b', function['head']):
            name = re.search(r'(?:SYSCALL_DEFINE\d\()?(\w+)\s*[(,]', function['head'])[1]
            for operation, start, end in mutations(code, *function.span('body')):
                if not re.search(DIAGNOSTIC, code[start:end]):
                    yield Site(operation, name, code.count('\n', function.start('body'), start), start, end)
