using Quoll.Interop.Clients;
using Quoll.Interop.Servers;

namespace Quoll.Interop.Security;

/// <summary>The <c>install.sh</c> of <c>quoll init</c> on one server, with stand-ins for root and systemd.</summary>
public sealed class InstallScriptTests
{
    private const string Machine = """
        cd "$1"
        mkdir tools data
        PATH=$PWD/tools:$0:$PATH home=prod/servers/127.0.0.1
        tool() { printf '#!/bin/sh\n%s\n' "$2" > "tools/$1" && chmod +x "tools/$1"; }
        tool id 'echo 0'
        tool getent ''
        tool systemctl "test -e '$PWD/running'"
        tool install 'cp "$5" "$6" && chmod "$2" "$6"'
        paths="s|/etc/quoll|$PWD/etc|; s|/var/lib/quoll|$PWD/data|"
        quoll init prod --servers 127.0.0.1 --clients app --set "secureClientPort=$2" --set admin.enableServer=false \
          --set secureClientPortAddress=127.0.0.1 --set metricsProvider.className=
        sed -i "$paths; s|2888:3888|$3:$4|" $home/zoo.cfg
        cp -r $home etc
        cp $home/myid data
        touch data/initialize

        run() { sed "$paths" $home/install.sh > $home/here.sh && sh $home/here.sh "$1" > said 2>&1; }
        works() { run "$1" || { cat said; return 1; }; }
        is_installed() { for file; do cmp "$home/$file" "etc/$file"; done; }
        state() { ls etc; cat etc/zoo.cfg etc/ca.pem etc/server.pem; }
        refuses() {
          state > before
          if run "$1"; then cat said; return 1; fi
          cat said
          grep -q -e "$2" said
          state | cmp - before
        }

        """;

    [Fact]
    public Task An_update_reloads_the_settings_and_keeps_the_modes_except_that_of_the_key() => RunAsync("""
        timeout 300 quoll serve etc/zoo.cfg > log 2>&1 &
        trap "kill $!; wait" EXIT
        touch running
        quoll ls / --server "127.0.0.1:$2" --client-configuration prod/clients/app/client.cfg --timeout 60s
        mv etc/zoo.cfg linked && chmod 640 linked && ln -s ../linked etc/zoo.cfg
        chmod 644 etc/ca.pem etc/server.pem
        quoll init prod --set maxCnxns=500 --renew
        works --update
        grep 'changed: maxCnxns: 0 -> 500' said
        is_installed zoo.cfg server.pem
        [ "$(stat -c %a etc/zoo.cfg etc/ca.pem etc/server.pem | xargs)" = '640 644 640' ]
        """);

    [Fact]
    public Task An_edit_stops_both_files_but_no_revocation_until_it_is_adopted_or_discarded() => RunAsync("""
        sed -i /^superCertificatePrefix/d etc/zoo.cfg
        quoll init prod --change-ca begin
        quoll init prod --remove app
        refuses --update 'differ: superCertificatePrefix'
        is_installed revoked-certificates

        cp etc/zoo.cfg $home
        quoll init prod --set maxCnxns=500
        echo '# edited' >> etc/ca.pem
        refuses --update 'Kept .*/ca.pem'
        cp etc/ca.pem $home/earlier
        works --update
        is_installed zoo.cfg ca.pem
        [ "$(grep -c ^superCertificatePrefix etc/zoo.cfg)" = 0 ]
        """);

    [Fact]
    public Task An_outdated_folder_and_a_file_that_would_not_start_are_refused() => RunAsync("""
        cp -r $home outdated
        quoll init prod --set maxCnxns=500
        works --update
        grep 'with changes in: maxCnxns' said
        (home=outdated; refuses --update 'never had that content')
        quoll init prod --set minSessionTimeout=50000
        refuses --update 'must not be larger'
        quoll init prod --renew --set minSessionTimeout= --set ssl.keyStore.location=/missing.pem
        refuses --update 'would not start'
        quoll init prod --set "ssl.keyStore.location=$PWD/etc/server.pem" --set revokedCertificatesFile=
        echo 2020-01-01T00:00:00Z CN=former >> $home/revoked-certificates
        refuses --update 'still accepts the revoked keys'
        """);

    [Fact]
    public Task An_update_keeps_a_certificate_that_is_newer_than_its_folder() => RunAsync("""
        quoll init prod --set maxCnxns=500
        cp -r $home outdated
        quoll init prod --renew
        works --renew
        (home=outdated; works --update)
        grep 'Kept .*/server.pem' said
        is_installed zoo.cfg server.pem
        """);

    [Fact]
    public Task A_renewal_from_an_older_copy_installs_its_list_but_keeps_the_newer_certificate() => RunAsync("""
        cp -r prod copy
        until [ "$(date +%s)" -gt "$(stat -c %Y $home/server.pem)" ]; do :; done
        quoll init prod --renew --days 700
        works --renew
        quoll init copy --revoke app
        (home=copy/servers/127.0.0.1; works --renew; is_installed revoked-certificates)
        grep "Kept .*/server.pem (valid until $(date -ud '700 days' +%Y)-..-..)" said
        is_installed server.pem
        """);

    [Fact]
    public Task No_option_installs_a_certificate_that_would_not_start_or_that_peers_refuse() => RunAsync("""
        quoll init prod --set server.2=127.0.0.2:2888:3888
        works --update
        cp -r prod older
        issue() {
          openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -subj /CN=server.1 \
            -addext basicConstraints=CA:false -addext subjectAltName=IP:127.0.0.1 "$@" > certificate
          cat key certificate > older/servers/127.0.0.1/server.pem
        }
        issue -CA prod/ca.pem -CAkey prod/ca.key -addext extendedKeyUsage=serverAuth
        (home=older/servers/127.0.0.1; refuses --renew 'without clientAuth')
        issue
        (home=older/servers/127.0.0.1; refuses --renew 'would refuse this certificate')

        quoll init prod --change-ca begin
        works --update
        issue -CA older/ca.pem -CAkey older/ca.key
        (home=older/servers/127.0.0.1; refuses --renew 'a CA that this folder has never had')

        cp older/servers/127.0.0.1/server.pem etc
        quoll init prod --renew
        quoll init prod --change-ca finish
        refuses --update 'would refuse this certificate'
        """);

    [Fact]
    public Task A_certificate_for_another_name_is_installed_only_if_peers_do_not_check_names() => RunAsync("""
        quoll init prod --set server.2=127.0.0.2:2888:3888
        works --update
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -subj /CN=server.1 \
          -addext basicConstraints=CA:false -addext subjectAltName=IP:127.0.0.9 \
          -CA prod/ca.pem -CAkey prod/ca.key > certificate
        cat key certificate > $home/server.pem
        refuses --renew 'would refuse this certificate'
        echo SERVER_JVMFLAGS=-Dzookeeper.ssl.quorum.hostnameVerification=false > etc/java.env
        works --renew
        is_installed server.pem
        """);

    [Fact]
    public Task A_fault_that_the_server_already_has_does_not_delay_a_renewal() => RunAsync("""
        echo 7 > data/version-2
        if quoll doctor --offline etc/zoo.cfg; then exit 1; fi
        quoll init prod --renew
        works --renew
        is_installed server.pem
        """);

    [Fact]
    public Task A_renewal_names_a_client_that_a_merge_has_dropped_from_the_list() => RunAsync("""
        cp prod/init.cfg other.cfg
        quoll init prod --clients search
        cp other.cfg prod/init.cfg
        cp prod/clients/search/client.pem old.pem
        quoll init prod --renew 2>&1 | grep 'Skipped .*/clients/search'
        quoll init prod --renew --clients search
        if cmp old.pem prod/clients/search/client.pem; then exit 1; fi
        """);

    [Fact]
    public Task Lists_from_Windows_are_merged_or_refused_with_the_cause() => RunAsync("""
        list=revoked-certificates
        quoll init prod --revoke app
        cp $home/$list clean
        printf '\357\273\277# broken by an earlier merge\r\n' >> etc/$list
        { printf '\357\273\277'; sed 's/$/\r/' clean; } > $home/$list
        sed -i 's/$/\r/' $home/myid $home/session-secret
        works --renew
        grep 'new lines: 1' said
        grep -v broken etc/$list | cmp - clean

        cp etc/$list merged
        iconv -f UTF-8 -t UTF-16 clean > $home/$list
        for mode in --renew --update --replace; do refuses $mode 'or the file is not UTF-8'; done
        tr '\n' '\r' < clean > $home/$list
        refuses --renew 'carriage return alone'
        for typo in CN=typo '2030-01-31T12:00:00 CN=x' '2030-31-01T12:00:00Z CN=x' '2030-01-31T12:00:00Z CN=\374'; do
          { cat clean; printf "$typo\n"; } > $home/$list
          refuses --renew 'line 3 is neither'
        done
        cmp merged etc/$list
        sed -i 's/$/\r/' $home/install.sh
        refuses --renew 'has CRLF line ends'
        """);

    [Fact]
    public Task An_update_is_refused_while_the_server_is_starting_but_a_revocation_is_not() => RunAsync("""
        tool systemctl 'echo activating; exit 3'
        quoll init prod --set maxCnxns=500 --revoke app
        refuses --update 'is starting'
        works --renew
        is_installed revoked-certificates
        """);

    [Fact]
    public Task A_new_CA_waits_until_the_server_has_reloaded_the_settings() => RunAsync("""
        quoll init prod --set superCertificatePrefix=
        quoll init prod --change-ca begin
        cp etc/ca.pem first
        touch running
        if run --update; then exit 1; fi
        grep 'The reload has failed' said
        cmp first etc/ca.pem
        rm running
        works --update
        is_installed zoo.cfg ca.pem
        """);

    [Fact]
    public Task The_files_of_a_recovery_and_of_reconfig_are_neither_replaced_nor_installed() => RunAsync("""
        cp etc/zoo.cfg plain
        echo runAlone=true >> etc/zoo.cfg
        cp etc/zoo.cfg $home/earlier
        refuses --update runAlone
        { cat plain; echo dynamicConfigFile=members; } > etc/zoo.cfg
        cp etc/zoo.cfg $home/earlier
        refuses --update 'always kept'
        cp plain etc/zoo.cfg
        echo 'runAlone = True' >> $home/zoo.cfg
        for mode in --update --new --replace; do refuses $mode runAlone; done
        """);

    [Fact]
    public Task A_renewal_installs_no_setting_or_CA_and_no_certificate_before_its_CA() => RunAsync("""
        quoll init prod --set maxCnxns=500
        quoll init prod --change-ca begin
        quoll init prod --remove app
        state > first
        works --renew
        state | cmp - first
        is_installed revoked-certificates

        quoll init prod --renew --revoke admin
        refuses --renew 'use --update'
        is_installed revoked-certificates
        works --update
        [ "$(grep -c 'needs a restart' said)" = 0 ]
        quoll init prod --change-ca finish
        works --update
        grep 'needs a restart' said
        is_installed zoo.cfg ca.pem server.pem
        """);

    private static async Task RunAsync(string steps)
    {
        using var home = new TempDirectory();
        var programs = Path.GetDirectoryName(ServerCommand.QuollProgram)!;
        var ports = Enumerable.Range(0, 3).Select(_ => $"{LoopbackPorts.Free()}");
        using var shell = ClientProgram.Start("/bin/sh", ["-ec", Machine + steps, programs, home.Path, .. ports]);
        await shell.FinishAsync();
    }
}
