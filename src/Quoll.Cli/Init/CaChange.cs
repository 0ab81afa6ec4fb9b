using System.Security.Cryptography.X509Certificates;
using static Quoll.Cli.Init.EnsembleAuthority;

namespace Quoll.Cli.Init;

internal enum CaStep
{
    None,
    Begin,
    Finish,
}

/// <summary>A change of the CA. Between its two steps, each <c>ca.pem</c> has the old and the new CA.</summary>
internal sealed class CaChange(InitFolder folder, CaStep step)
{
    public const string RemovedFile = "removed/ca.pem";

    // A repeat of the last step finds the old CA where that step has left it.
    private string Old => step == CaStep.Finish && !folder.Has(OldFile) ? RemovedFile : OldFile;

    /// <summary>Creates the new CA, also for an interrupted run, or checks that the old one is out of use.</summary>
    public void Start(InitPlan plan, DateTimeOffset now)
    {
        if (step == CaStep.Begin && !folder.Has(OldFile))
        {
            if (!First(CertificateFile).Subject.StartsWith(SubjectPrefix, StringComparison.Ordinal))
                throw new ShellException($"{folder.Root} has your own CA. To change it, see docs/operate/tls.md.");
            folder.Write(OldFile, folder.Read(CertificateFile));
        }

        if (step == CaStep.Finish)
        {
            var old = folder.Has(Old) ? First(Old) : throw new ShellException("First use --change-ca begin.");
            var files = plan.MemberHomes.Select(home => $"{home}/server.pem")
                .Concat(plan.Clients.Select(name => $"clients/{name}/client.pem"));
            if (files.Where(folder.Has).FirstOrDefault(file => First(file).Issuer == old.Subject) is { } stale)
                throw new ShellException($"{folder.PathOf(stale)} is still from the old CA. First use --renew.");
        }
        else if (folder.Has(OldFile) && First(OldFile).Equals(First(CertificateFile)))
        {
            File.Delete(folder.PathOf(KeyFile));
            Create(folder, now);
        }
    }

    /// <summary>Writes the <c>ca.pem</c> of a server or client. It keeps the CAs that the operator has added.</summary>
    public void WriteTrust(string home)
    {
        var file = $"{home}/{CertificateFile}";
        folder.Add(file, folder.Read(CertificateFile) + (folder.Has(OldFile) ? folder.Read(OldFile) : ""));
        if (!folder.Has(Old))
            return;
        var trusted = new X509Certificate2Collection();
        trusted.ImportFromPem(folder.Read(file));
        var wanted = trusted.Union([First(CertificateFile)]).Except(step == CaStep.Finish ? [First(Old)] : []);
        var texts = wanted.Select(authority => authority.ExportCertificatePem() + "\n");
        if (!wanted.SequenceEqual(trusted))
            folder.Write(file, string.Concat(texts));
    }

    public void End()
    {
        if (step == CaStep.Finish)
            folder.SetAside(OldFile, RemovedFile);
    }

    private X509Certificate2 First(string file) => X509Certificate2.CreateFromPem(folder.Read(file));
}
