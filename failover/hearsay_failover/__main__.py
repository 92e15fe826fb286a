from hearsay_failover.command import main

main()
