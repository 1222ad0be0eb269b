// Builds the manual's site in artifacts/site. Arguments go to DocFX: dotnet run --project docs/site -- --serve
using System.Diagnostics;
using ActorBroker.Site;

const string Input = "artifacts/site-input";

// DocFX would keep the pages of an earlier build whose sources are gone.
foreach (var folder in new[] { Input, "artifacts/site" }.Where(Directory.Exists)) Directory.Delete(folder, recursive: true);
using var git = Process.Start(new ProcessStartInfo("git", "ls-files -z") { RedirectStandardOutput = true })!;
var tracked = git.StandardOutput.ReadToEnd().Split('\0');
git.WaitForExit();
if (git.ExitCode != 0) return 1;
new SiteInput(Input, tracked).Write();
return Dotnet("tool", "restore") && Dotnet(["docfx", "docs/site/docfx.json", "--warningsAsErrors", .. args]) ? 0 : 1;

static bool Dotnet(params string[] arguments)
{
    using var process = Process.Start("dotnet", arguments);
    process.WaitForExit();
    return process.ExitCode == 0;
}
