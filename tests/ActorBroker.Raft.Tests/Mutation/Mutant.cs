using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace ActorBroker.Raft.Tests.Mutation;

/// <summary>The Raft library, compiled from edited sources, and a copy of this assembly that uses it.</summary>
internal sealed class Mutant : AssemblyLoadContext
{
    private static readonly AssemblyName Library = typeof(RaftCore).Assembly.GetName();
    private static readonly CSharpCompilation Original = Parse();
    private readonly Assembly _tests;

    /// <param name="edits">Each old text must occur exactly once in the library's sources.</param>
    public Mutant(IEnumerable<(string Old, string New)> edits)
    {
        var compilation = Original;
        foreach (var (old, replacement) in edits)
        {
            var found = compilation.SyntaxTrees.Select(tree => (Tree: tree, Parts: tree.ToString().Split(old)))
                .Where(each => each.Parts.Length > 1).ToArray();
            Assert.True(found is [{ Parts.Length: 2 }], $"'{old}' must occur once in the Raft sources: update {nameof(Mutations)}");
            compilation = compilation.ReplaceSyntaxTree(found[0].Tree, TreeOf(string.Join(replacement, found[0].Parts)));
        }

        using var image = new MemoryStream();
        var result = compilation.Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Where(each => each.Severity == DiagnosticSeverity.Error)));
        image.Position = 0;
        LoadFromStream(image);
        _tests = LoadFromAssemblyPath(typeof(Mutant).Assembly.Location);
    }

    /// <summary>Calls the copy of a static method of this assembly. Enums travel as numbers, because the copy has its own types.</summary>
    public string? Call(Delegate method, params object[] arguments) =>
        (string?)_tests.ManifestModule.ResolveMethod(method.Method.MetadataToken)!
            .Invoke(null, [.. arguments.Select(argument => argument is Enum ? (int)argument : argument)]);

    private static CSharpCompilation Parse([CallerFilePath] string thisFile = "")
    {
        var source = Path.Combine(Path.GetDirectoryName(thisFile)!, "../../../src");
        var generated = $"""
            global using System;
            global using System.Collections.Generic;
            global using System.ComponentModel;
            global using System.IO;
            global using System.Linq;
            global using System.Threading;
            global using System.Threading.Tasks;
            [assembly: System.Reflection.AssemblyVersion("{Library.Version}")]
            [assembly: System.Runtime.CompilerServices.InternalsVisibleTo("{typeof(Mutant).Assembly.GetName().Name}")]
            """;
        var files = Directory.GetFiles(Path.Combine(source, Library.Name!), "*.cs");
        var references = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).StartsWith("System.", StringComparison.Ordinal))
            .Append(typeof(InvariantException).Assembly.Location);
        return CSharpCompilation.Create(
            Library.Name,
            files.Select(File.ReadAllText).Append(generated).Select(TreeOf),
            references.Select(path => MetadataReference.CreateFromFile(path)),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: OptimizationLevel.Release));
    }

    private static SyntaxTree TreeOf(string text) => CSharpSyntaxTree.ParseText(text, new CSharpParseOptions(LanguageVersion.Preview));
}
