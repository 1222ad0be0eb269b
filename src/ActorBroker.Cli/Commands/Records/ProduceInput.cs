using System.CommandLine;
using ActorBroker.Cli.Input;
using ActorBroker.Connect.Text;

namespace ActorBroker.Cli.Commands.Records;

/// <summary>The options of <c>produce</c> that describe the input's format.</summary>
internal sealed class ProduceInput
{
    private readonly Option<string> _input = OptionFactory.Choice(
        "--input", "Lines of text; lines with every byte kept; or rows that become JSON objects.", "text", "text", "bytes", "csv", "json");

    private readonly Option<string?> _encoding =
        OptionFactory.Text(
            "--encoding",
            "Encoding of input without a byte-order mark, such as windows-1252, utf-16le or utf-16be. Default: UTF-8.",
            "NAME");

    private readonly Option<string> _lineEnd =
        OptionFactory.Choice("--line-end", "cr if a CR alone ends a line, lf if not.", "auto", "auto", "lf", "cr");
    private readonly Option<string?> _separator =
        OptionFactory.Text("--separator", "CSV separator: one character, or tab. Default: detected.", "CHAR");
    private readonly Option<long?> _headerRow =
        OptionFactory.Number("--header-row", "Row of the CSV header. Default: detected.", "N", 1, int.MaxValue);
    private readonly Option<string?> _columns = OptionFactory.Text("--columns", "Comma-separated names for CSV without a header.", "NAMES");

    public Option[] Options => [_input, _encoding, _lineEnd, _separator, _headerRow, _columns];

    public bool IsCsv(CommandContext context) => context.Get(_input) == "csv";

    /// <exception cref="UsageException">An option is invalid, or does not apply to the input.</exception>
    public InputReader Open(CommandContext context, Stream stream)
    {
        var input = context.Get(_input);
        Option[] unused = input switch { "csv" => [], "bytes" => Options[1..], _ => [_separator, _headerRow, _columns] };
        if (Array.Find(unused, option => context.Parsed.GetResult(option) is { Implicit: false }) is { } given)
        {
            throw new UsageException($"{given.Name} does not apply to --input {input}: leave it out, or give --input csv");
        }

        var options = new TextOptions("--", RowReader.RowBytesMax)
        {
            Columns = context.Get(_columns)?.Split(',') ?? [],
            HeaderRow = (int?)context.Get(_headerRow),
            CrEndsLines = TextOptions.ParseLineEnd(context.Get(_lineEnd)),
            Encoding = context.Get(_encoding) is not { } name ? null
                : TextEncoding.Named(name) ?? throw new UsageException($"--encoding {name} {TextEncoding.NameRule}"),
            Separator = context.Get(_separator) is not { } text ? null
                : TextOptions.ParseSeparator(text) ?? throw new UsageException($"--separator {text} {TextOptions.SeparatorRule}"),
        };
        return input is "csv" or "json"
            ? new RowReader(stream, input == "csv" ? TextFormat.Csv : TextFormat.Json, options)
            : new LineReader(stream, input == "bytes" ? null : options);
    }
}
