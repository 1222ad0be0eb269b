using System.Globalization;
using System.Text;

namespace ActorBroker.Messages.Configuration;

/// <summary>A strict HOCON parser that reports error locations. Akka's parser accepts <c>a = [1, 2</c> or a missing <c>}</c>, so a node
/// would start with part of its settings.</summary>
/// <remarks>Source of the format: https://github.com/lightbend/config/blob/main/HOCON.md. Only files can be included, and they must
/// exist.</remarks>
internal sealed class HoconReader
{
    private const string OnlyInQuotes = "$\"{}[]:=,#`^?!@*&\\“”„";
    private const string Escapes = "\"\\/bfnrt";
    private const string Escaped = "\"\\/\b\f\n\r\t";
    private const int DepthMax = 100;
    private readonly HoconSource _source;
    private readonly string _text;
    private readonly string[] _scope;
    private readonly IReadOnlyList<string> _files;
    private readonly List<string> _path = [];
    private int _at;
    private int _depth;

    private HoconReader(HoconSource source, string[] scope, IReadOnlyList<string> files)
    {
        _source = source;
        _text = source.Text;
        _scope = scope;
        _files = source.File is { } file ? [.. files, file] : files;
    }

    private char Next => _at < _text.Length ? _text[_at] : '\0';

    private bool IsComment => Next == '#' || (Next == '/' && _at + 1 < _text.Length && _text[_at + 1] == '/');

    /// <exception cref="HoconException">The text is not HOCON; the message names the line.</exception>
    public static HoconSection Read(HoconSource source)
    {
        var root = new HoconSection();
        new HoconReader(source, [], []).ReadRoot(root);
        return root;
    }

    private void ReadRoot(HoconSection root)
    {
        SkipLines();
        if (Next == '{')
        {
            ReadBraces(root);
            SkipLines();
        }
        else
        {
            ReadFields(root);
        }

        if (_at < _text.Length)
        {
            throw SyntaxError(_at, $"nothing is open that '{Next}' could close");
        }
    }

    private HoconSection ReadBraces(HoconSection section)
    {
        var open = _at++;
        ReadFields(section);
        if (Next != '}')
        {
            throw SyntaxError(open, "the '{' is never closed");
        }

        _at++;
        return section;
    }

    /// <summary>Stops before a closing bracket or at the end of the text.</summary>
    private void ReadFields(HoconSection section)
    {
        if (++_depth > DepthMax)
        {
            throw SyntaxError(_at, $"more than {DepthMax} nested sections and lists");
        }

        for (SkipLines(); _at < _text.Length && Next is not ('}' or ']'); SkipSeparator())
        {
            if (IsInclude())
            {
                Include(section);
            }
            else
            {
                ReadField(section);
            }
        }

        _depth--;
    }

    private void ReadField(HoconSection section)
    {
        var start = _at;
        var path = ReadPath();
        var name = string.Join('.', path);
        SkipLines();
        var isAdded = Next == '+' && _text.AsSpan(_at).StartsWith("+=");
        if (isAdded || Next is '=' or ':')
        {
            _at += isAdded ? 2 : 1;
            SkipLines();
        }
        else if (Next != '{')
        {
            throw SyntaxError(start, $"{name} has no value. Write {name} = value.");
        }

        _path.AddRange(path);
        var parts = ReadValue(start, name);
        if (isAdded)
        {
            parts = [new HoconReference([.. _path], IsOptional: true, _scope), new List<HoconAssignment> { new(parts, _source, start) }];
        }

        _path.RemoveRange(_path.Count - path.Length, path.Length);
        section.Assign(path, new HoconAssignment(parts, _source, start));
    }

    private string[] ReadPath()
    {
        var start = _at;
        var path = new List<string>();
        var name = new StringBuilder();
        for (var isNamed = false; ;)
        {
            var space = _at;
            SkipSpaces();
            if (Next == '"' || (IsPlain() && Next is not ('.' or '+')))
            {
                name.Append(isNamed ? _text[space.._at] : "").Append(Next == '"' ? ReadQuoted() : _text[_at++]);
                isNamed = true;
                continue;
            }

            if (!isNamed)
            {
                throw SyntaxError(start, Next == '\0' ? "a name is missing" : $"a name is missing before '{Next}'");
            }

            path.Add(name.ToString());
            if (Next != '.')
            {
                return [.. path];
            }

            _at++;
            name.Clear();
            isNamed = false;
        }
    }

    private List<object> ReadValue(int start, string name)
    {
        var parts = new List<object>();
        while (true)
        {
            var space = _at;
            SkipSpaces();
            if (_at == _text.Length || Next is '\n' or ',' or '}' or ']' || IsComment)
            {
                return parts.Count > 0 ? parts : throw SyntaxError(start, $"{name} has no value");
            }

            if (parts.Count > 0 && _at > space)
            {
                parts.Add(_text[space.._at]);
            }

            parts.Add(Next switch
            {
                '{' => ReadBraces(new HoconSection()),
                '[' => ReadList(name),
                '"' => ReadQuoted(),
                '$' => ReadReference(),
                _ => ReadPlain(),
            });
        }
    }

    private List<HoconAssignment> ReadList(string name)
    {
        var open = _at++;
        var items = new List<HoconAssignment>();
        if (++_depth > DepthMax)
        {
            throw SyntaxError(open, $"more than {DepthMax} nested sections and lists");
        }

        for (SkipLines(); Next != ']'; SkipSeparator())
        {
            if (_at == _text.Length || Next == '}')
            {
                throw SyntaxError(open, "the '[' is never closed");
            }

            var start = _at;
            items.Add(new HoconAssignment(ReadValue(start, $"an item of {name}"), _source, start));
        }

        _depth--;
        _at++;
        return items;
    }

    private HoconReference ReadReference()
    {
        var start = _at;
        if (!_text.AsSpan(_at).StartsWith("${"))
        {
            throw SyntaxError(start, "'$' is allowed only in quotes, or as ${name}");
        }

        _at += 2;
        var isOptional = Next == '?';
        _at += isOptional ? 1 : 0;
        var path = ReadPath();
        if (Next != '}')
        {
            throw SyntaxError(start, "the '${' is never closed");
        }

        _at++;
        return new HoconReference(path, isOptional, _scope);
    }

    private string ReadPlain()
    {
        var start = _at;
        while (IsPlain())
        {
            _at++;
        }

        return _at > start
            ? Decoded(start, _text[start.._at])
            : throw SyntaxError(
                start, Next is '=' or ':'
                    ? $"'{Next}' in a value is allowed only in quotes. Or is a value, a comma or a line's end missing before it?"
                    : $"'{Next}' is allowed only in quotes");
    }

    private string ReadQuoted()
    {
        const string Triple = "\"\"\"";
        var start = _at;
        if (_text.AsSpan(_at).StartsWith(Triple))
        {
            var end = _text.IndexOf(Triple, _at + Triple.Length, StringComparison.Ordinal);
            if (end < 0)
            {
                throw SyntaxError(start, "the '\"\"\"' is never closed");
            }

            // In a run of more than three quotes, the last three close the string.
            for (_at = end + Triple.Length; Next == '"'; _at++)
            {
                end++;
            }

            return Decoded(start, _text[(start + Triple.Length)..end]);
        }

        var text = new StringBuilder();
        for (_at++; Next != '"'; _at++)
        {
            if (_at == _text.Length || Next == '\n')
            {
                throw SyntaxError(start, "the quote is never closed");
            }

            text.Append(Next == '\\' ? ReadEscape() : Next);
        }

        _at++;
        return Decoded(start, text.ToString());
    }

    /// <summary>Reads an escape sequence, and stops on its last character.</summary>
    private char ReadEscape()
    {
        var start = _at++;
        if (Next != '\0' && Escapes.IndexOf(Next, StringComparison.Ordinal) is >= 0 and var which)
        {
            return Escaped[which];
        }

        if (Next == 'u' && _at + 4 < _text.Length
            && ushort.TryParse(_text.AsSpan(_at + 1, 4), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
        {
            _at += 4;
            return (char)code;
        }

        throw SyntaxError(start, $"\\{Next} means nothing in quotes. A backslash is written \\\\.");
    }

    private bool IsInclude()
    {
        const string Word = "include";
        var start = _at;
        if (_text.AsSpan(_at).StartsWith(Word))
        {
            _at += Word.Length;
            SkipSpaces();
            if (Next == '"' && _at > start + Word.Length)
            {
                return true;
            }
        }

        _at = start;
        return false;
    }

    private void Include(HoconSection section)
    {
        var start = _at;
        var name = ReadQuoted();
        var path = Path.GetFullPath(name, Path.GetDirectoryName(_source.File) ?? Environment.CurrentDirectory);
        if (_files.Contains(path))
        {
            throw SyntaxError(start, $"include \"{name}\": the file includes itself");
        }

        if (!Path.Exists(path))
        {
            throw SyntaxError(start, $"include \"{name}\": {path} is missing");
        }

        new HoconReader(HoconSource.Read(name, path), [.. _scope, .. _path], _files).ReadRoot(section);
    }

    /// <summary>Whether the next character needs no quotes.</summary>
    private bool IsPlain() =>
        _at < _text.Length && !IsSpace(Next) && Next != '\n' && !OnlyInQuotes.Contains(Next, StringComparison.Ordinal) && !IsComment;

    private static bool IsSpace(char next) => next != '\n' && (char.IsWhiteSpace(next) || next == '\uFEFF');

    private void SkipSpaces()
    {
        while (IsSpace(Next))
        {
            _at++;
        }
    }

    private void SkipLines()
    {
        for (SkipSpaces(); Next == '\n' || IsComment; SkipSpaces())
        {
            var end = _text.IndexOf('\n', _at);
            _at = end < 0 ? _text.Length : end + 1;
        }
    }

    private void SkipSeparator()
    {
        SkipLines();
        if (Next == ',')
        {
            _at++;
            SkipLines();
        }
    }

    /// <summary>Rejects the replacement character, which marks invalid UTF-8. Comments are not checked.</summary>
    private string Decoded(int at, string text) =>
        text.Contains('\uFFFD', StringComparison.Ordinal) ? throw SyntaxError(at, "this is not UTF-8. Save the file in UTF-8.") : text;

    private HoconException SyntaxError(int at, string what) => new($"{_source.LocationOf(at)}: {what}");
}
