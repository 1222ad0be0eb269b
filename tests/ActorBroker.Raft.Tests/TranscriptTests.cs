using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Raft.Tests.Simulation;

namespace ActorBroker.Raft.Tests;

/// <summary>Scripts with the expected trace under each command. RAFT_TRANSCRIPTS=write regenerates the traces; review the diff
/// afterwards.</summary>
public sealed class TranscriptTests
{
    private const string Rule = "----";

    public static TheoryData<string> All =>
        [.. Directory.GetFiles(Folder(), "*.txt").Select(path => Path.GetFileNameWithoutExtension(path)).Order(StringComparer.Ordinal)];

    [Theory]
    [MemberData(nameof(All))]
    public void Script_produces_its_recorded_trace(string name)
    {
        var path = Path.Combine(Folder(), name + ".txt");
        var written = File.ReadAllText(path);

        var actual = Play(written);

        if (Environment.GetEnvironmentVariable("RAFT_TRANSCRIPTS") == "write") File.WriteAllText(path, actual);
        else Assert.Equal(written, actual);
    }

    internal static string PlayFile(string name, HarnessFault fault) =>
        Play(File.ReadAllText(Path.Combine(Folder(), name + ".txt")), fault);

    private static string Play(string transcript, HarnessFault harnessFault = HarnessFault.None)
    {
        var world = new ScriptWorld(harnessFault);
        var text = new StringBuilder();
        foreach (var block in transcript.TrimEnd('\n').Split("\n\n"))
        {
            var commands = block.Split('\n').TakeWhile(line => line != Rule).ToArray();
            var actual = new List<string>();
            foreach (var command in commands)
            {
                text.Append(command).Append('\n');
                if (!command.StartsWith('#') && !world.IsBroken) actual.AddRange(world.Run(command));
            }

            if (actual.Count > 0) text.Append(Rule).Append('\n').AppendJoin('\n', actual).Append('\n');
            text.Append('\n');
        }

        return text.ToString().TrimEnd('\n') + "\n";
    }

    private static string Folder([CallerFilePath] string source = "") => Path.Combine(Path.GetDirectoryName(source)!, "Transcripts");
}
