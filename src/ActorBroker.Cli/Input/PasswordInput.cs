using System.Text;

namespace ActorBroker.Cli.Input;

/// <summary>Reads a password from the terminal without echo, or from the first line of standard input. It is never a command-line argument,
/// because other users of the machine could see those.</summary>
internal static class PasswordInput
{
    private const int LengthMax = 1000;

    /// <exception cref="CliException">The password is empty.</exception>
    public static async Task<string> ReadAsync(CliIo io, string user, CancellationToken cancellation)
    {
        if (io.IsInputTerminal)
        {
            await io.Error.WriteAsync($"password of {user}: ", cancellation);
            await io.Error.FlushAsync(cancellation);
        }

        var password = io.IsInputTerminal ? ReadFromTerminal() : await FirstLineAsync(io.Input, cancellation);
        if (io.IsInputTerminal) await io.Error.WriteLineAsync(cancellation);
        return password.Length > 0
            ? password
            : throw new CliException($"there is no password for {user}: type it, or send it as the first line of the standard input");
    }

    private static string ReadFromTerminal()
    {
        var typed = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace) typed.Length = Math.Max(0, typed.Length - 1);
            else if (!char.IsControl(key.KeyChar) && typed.Length < LengthMax) typed.Append(key.KeyChar);
        }

        return typed.ToString();
    }

    private static async Task<string> FirstLineAsync(Stream input, CancellationToken cancellation)
    {
        using var reader = new StreamReader(input, leaveOpen: true);
        return await reader.ReadLineAsync(cancellation) is { Length: <= LengthMax } line ? line : "";
    }
}
